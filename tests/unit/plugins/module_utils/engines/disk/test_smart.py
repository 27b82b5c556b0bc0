"""What a report of smartctl means. The same ID, and even the same name, means different things on different disks."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.disk import smart

GOOD = {"smart_status": {"passed": True}}
UNKNOWN = {"in_smartctl_database": False}


def sata(*rows, indicator=None, unreadable=None, failed=""):
    """A SATA disk. A row is ID, name, normalized value, and raw value as smartctl prints it."""
    table = [
        {"id": number, "name": name, "when_failed": failed, "raw": {"value": 1 << 40, "string": str(raw)}}
        | ({} if value is None else {"value": value})
        for number, name, value, raw in rows
    ]
    figures = {smart.ENDURANCE: indicator, smart.UNCORRECTABLE: unreadable}
    page = [{"name": name} | ({} if value is None else {"value": value}) for name, value in figures.items()]
    statistics = {"pages": [{"number": 1}, {"table": page}]}
    return GOOD | {"ata_smart_attributes": {"table": table}, "ata_device_statistics": statistics}


WEAR = {
    "NVMe": (GOOD | {smart.NVME: {"percentage_used": 120}}, 1.2),
    "new NVMe": (GOOD | {smart.NVME: {"percentage_used": 0}}, 0),
    "SAS": (GOOD | {"scsi_percentage_used_endurance_indicator": 3}, 0.03),
    "nothing": (sata(), None),
    "a hard disk with an indicator": (sata(indicator=104) | {"rotation_rate": 7200}, None),
    "only the indicator": (sata(indicator=95), 0.95),
    "only an attribute": (sata((177, "Wear_Leveling_Count", 4, 2100)), 0.96),
    "the indicator stays 0": (sata((202, "Percent_Lifetime_Remain", 5, 95), indicator=0), 0.95),
    "the indicator has begun again": (sata((233, "Media_Wearout_Indicator", 1, 0), indicator=12), 0.99),
    "the attribute stays 100": (sata((233, "Media_Wearout_Indicator", 100, 0), indicator=109), 1.09),
    "the indicator is always 255": (sata((233, "Media_Wearout_Indicator", 96, 0), indicator=255), 0.04),
    "the indicator has reached 255": (sata((177, "Wear_Leveling_Count", 1, 5000), indicator=255), 2.55),
    "the attribute has run below 0": (sata((202, "Percent_Lifetime_Remain", 236, 120)), 1.2),
    "named used, but counts down": (sata((202, "Perc_Rated_Life_Used", 7, 93)), 0.93),
    "another name": (sata((245, "Percent_Life_Remaining", 6, 6), (233, "Media_Wearout_Indicator", 100, 0)), 0.94),
    "a percentage beats a default name": (
        sata((177, "Wear_Leveling_Count", 2, 60), (202, "Perc_Rated_Life_Used", 95, 5)),
        0.05,
    ),
    "life left counts up": (sata((231, "SSD_Life_Left", 4, 96), indicator=3), 0.03),
    "the same figures count down": (sata((231, "SSD_Life_Left", 4, 96), indicator=96), 0.96),
    "life left only in the raw value": (sata((231, "SSD_Life_Left", 100, 8)), 0.92),
    "wearout counts up": (sata((233, "Media_Wearout_Indicator", 5, 96), indicator=4), 0.04),
    "attribute 230 has no direction": (sata((230, "Media_Wearout_Indicator", 2, "0x0210")), None),
    "no normalized value": (sata((231, "SSD_Life_Left", None, 50)), None),
    "default names that don't apply": (
        sata((177, "Wear_Leveling_Count", 0, 3), (233, "Media_Wearout_Indicator", 0, 900)) | UNKNOWN,
        None,
    ),
    "233 counts something else": (sata((233, "Media_Wearout_Indicator", 3, 4000000)) | UNKNOWN, None),
    "a default name that applies": (sata((177, "Wear_Leveling_Count", 1, 1900)) | UNKNOWN, 0.99),
    "a guess doesn't beat the indicator": (sata((177, "Wear_Leveling_Count", 1, 9), indicator=2) | UNKNOWN, 0.02),
}


@pytest.mark.parametrize(("report", "used"), WEAR.values(), ids=WEAR)
def test_wear(report, used):
    assert smart.health(report)["wear"] == used


SAS = {name: {"total_errors_corrected": 900, "total_uncorrected_errors": 2} for name in ("read", "write", "verify")}
ERRORS = {
    "NVMe": (GOOD | {smart.NVME: {"media_errors": 2, "num_err_log_entries": 70}}, 2),
    "SAS, replaced and pending": (GOOD | {"scsi_grown_defect_list": 7, "scsi_pending_defects": {"count": 1}}, 8),
    "SAS, not corrected": (GOOD | {"scsi_error_counter_log": SAS}, 6),
    "sectors": (sata((5, "Reallocated_Sector_Ct", 99, 2), (197, "Current_Pending_Sector", 200, 3)), 5),
    "blocks": (sata((5, "Retired_Block_Count", 99, 2), (197, "Pending_Sector_Count", 99, 3)), 5),
    "reads": (sata((187, "Reported_Uncorrect", 1, 70000), unreadable=70000), 70000),
    "reads of an SSD": (sata((160, "Uncorrectable_Error_Cnt", 100, 4)), 4),
    "reads only in the statistics": (sata((5, "Reallocated_Sector_Ct", 200, 1), unreadable=30), 31),
    "the attribute beats the statistics": (sata((187, "Reported_Uncorrect", 100, 0), unreadable=800000), 0),
    "smartctl prints three numbers": (sata((5, "Reallocated_Sector_Ct", 100, "4 (1800 0)")), 4),
    "three numbers in one": (sata((187, "Reported_Uncorrect", 100, 0x3_0200_0007)), 7),
    "a rate": (sata((187, "Uncorrectable_Error_Cnt", 117, 150000000)), 0),
    "housekeeping": (sata((197, "Current_Pending_ECC_Cnt", 100, 1), (197, "Bogus_Current_Pend_Sect", 100, 1)), 0),
    "no errors at all": (sata((198, "Host_Reads_GiB", 100, 5000), (9, "Power_On_Hours", 90, "17h+02m")), 0),
    "from the factory": (sata((163, "Initial_Bad_Block_Count", 100, 40)), 0),
    "a slow link": (sata((183, "Runtime_Bad_Block", 99, 1)), 0),
}


@pytest.mark.parametrize(("report", "errors"), ERRORS.values(), ids=ERRORS)
def test_errors(report, errors):
    assert smart.health(report)["errors"] == errors


@pytest.mark.parametrize(
    ("report", "said"),
    [
        (GOOD | {"power_on_time": {"hours": 5}}, {"state": "good", "hours": 5}),
        (GOOD | {"temperature": {"current": 0}}, {"temperature": None}),
        ({"smart_status": {"passed": False}}, {"state": "failing"}),
        ({"smart_status": {"passed": False, "nvme": {"value": 2}}}, {"state": "good"}),
        ({"smart_status": {"passed": False, "nvme": {"value": 6}}}, {"state": "failing"}),
        (sata((184, "End-to-End_Error", 90, 10), failed="now"), {"state": "failing"}),
        (sata((184, "End-to-End_Error", 100, 0), failed="past"), {"state": "good"}),
        (sata((190, "Airflow_Temperature_Cel", 44, 56), failed="now"), {"state": "good"}),
        ({"smartctl": {"exit_status": smart.ASLEEP}}, {"state": "asleep"}),
        ({"smart_support": {"available": True, "enabled": False}}, {"reason": "SMART is turned off."}),
        ({"smart_support": {"available": False}}, {"state": "unknown", "reason": "The device reports no SMART."}),
        ({}, {"state": "unknown", "reason": "The disk does not answer."}),
    ],
)
def test_health(report, said):
    assert smart.health(report).items() >= said.items()


@pytest.mark.parametrize(("more", "silent"), [({}, True), ({"smart_support": {"available": False}}, False)])
def test_a_sas_disk_that_is_not_ready_is_not_one_without_smart(more, silent):
    found = {"device": {"protocol": "SCSI"}, "scsi_model_name": "SEAGATE ST4000NM0023", "smartctl": {"exit_status": 2}}
    assert smart.is_silent(found | {"scsi_transport_protocol": {"name": "SAS (SPL-4)"}} | more) == silent
