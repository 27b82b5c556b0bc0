# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `smartctl --json` says about a disk. Each of NVMe, SAS and SATA has its own place for most things. Pure.

The node's page and the alerts both go by :func:`health`. An attribute of a SATA disk counts by the name that smartctl
gives it (drivedb.h), because vendors use the same ID for different things.

Private to the collection.
"""

from __future__ import annotations

import re
from typing import Any

# The exit status for a disk that sleeps, and may go on sleeping.
ASLEEP = 3
# In the device statistics, which are the same for all SATA disks.
ENDURANCE = "Percentage Used Endurance Indicator"
UNCORRECTABLE = "Number of Reported Uncorrectable Errors"
# Attributes that count what a disk has replaced, or is about to.
BAD_SECTORS = re.compile(
    r"Realloc(ated?)?_(Sector|Block|NAND_Blk|Flash_Blocks)_\w+|Retired_Block_Count|(New|Later)_Bad_Bl(oc)?k(_Count)?"
    r"|Grown_(Bad|Failing)_Block\w*|Current_Pending_Sector|Pending_Sector_Count|Read_Failure_Blk_Ct"
    r"|Offline_(Uncorrectable|UErr_Media_Scan)|Offline_Scan_UNC_SectCt|Total_(Pending_Sectors|Offl_Uncorrectabl)"
)
# Attributes that count reads which it could not correct.
BAD_READS = re.compile(r"Reported_(Uncorr|UE_)\w+|Uncorrectable_\w+|Uncor_Read_Error_Ct|Total_Unc_\w+|Lifetime_UECC_Ct")
# Attributes whose normalized value counts an SSD's life down from 100, even if they are named "used".
LIFE_LEFT = re.compile(r"Life(time)?_?(Left|Remain)|Remaining_Life|Perc_Rated_Life_Used|Percent_Lifetime_Used")
# Two more, but smartctl gives these names to any SSD's attributes 177 and 233 unless it knows better.
LEVELING, WEAROUT = "Wear_Leveling_Count", "Media_Wearout_Indicator"
# Micron's attribute for the life: its raw value is the used percentage, also beyond 100.
MICRON_LIFE = 202
# Among an NVMe disk's critical warnings.
NVME_TOO_HOT = 0x02
NVME = "nvme_smart_health_information_log"
# smartctl's errors about a disk that the kernel has taken offline, or whose commands fail.
DEAD = re.compile(r"No such device|INQUIRY failed|Input/output error|temporarily unavailable|Interrupted system call")


def model(found: dict[str, Any]) -> str:
    """Return the model."""
    return str(found.get("model_name") or found.get("scsi_model_name", ""))


def attributes(found: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the attributes of a SATA disk."""
    return list(found.get("ata_smart_attributes", {}).get("table", []))


def statistic(found: dict[str, Any], name: str) -> int | None:
    """Return one of a SATA disk's device statistics. A page can be empty, and a row without a valid value."""
    pages = found.get("ata_device_statistics", {}).get("pages", [])
    return next((row.get("value") for page in pages for row in page.get("table", []) if row["name"] == name), None)


def raw(row: dict[str, Any]) -> int:
    """Return the first number that smartctl prints for an attribute. The raw value may have several."""
    first = re.match(r"\d+", row["raw"]["string"])
    return int(first[0]) if first else 0


def count(row: dict[str, Any]) -> int:
    """Return the errors in an attribute."""
    number = raw(row)
    if number >= 1 << 32:
        return number & 0xFFFF  # Three numbers that smartctl doesn't take apart.
    # SandForce has an error rate here, which is huge while the normalized value is better than new.
    return 0 if number > 0xFFFF and row.get("value", 0) > 100 else number


def errors(found: dict[str, Any]) -> int:
    """Return the number of bad sectors and of errors that the disk could not correct."""
    rows = attributes(found)
    # On hard disks, an attribute 183 of the same name counts how often the link was slowed down.
    sectors = [
        row
        for row in rows
        if BAD_SECTORS.fullmatch(row["name"]) or (row["id"], row["name"]) == (5, "Runtime_Bad_Block")
    ]
    reads = [count(row) for row in rows if BAD_READS.fullmatch(row["name"])]
    sata = sum(map(count, sectors)) + (sum(reads) if reads else statistic(found, UNCORRECTABLE) or 0)
    sas = found.get("scsi_grown_defect_list", 0) + found.get("scsi_pending_defects", {}).get("count", 0)
    log = found.get("scsi_error_counter_log", {})
    sas += sum(log.get(kind, {}).get("total_uncorrected_errors", 0) for kind in ("read", "write", "verify"))
    return int(sata + sas + found.get(NVME, {}).get("media_errors", 0))


def life_attributes(found: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the attributes that say how much of a SATA SSD's life is left."""
    rows = [row for row in attributes(found) if "value" in row]
    known = found.get("in_smartctl_database", True)
    return [row for row in rows if LIFE_LEFT.search(row["name"])] or [
        row
        for row in rows
        # These stop at 1; with 0 they are something else. Attribute 230 counts up on some SSDs, and down on others.
        if row["value"] and row["id"] != 230
        if row["name"] == LEVELING or (row["name"] == WEAROUT and (known or not raw(row)))
    ]


def percent_used(row: dict[str, Any], indicator: int | None) -> int:
    """Return how much life is used according to an attribute."""
    value, number = int(row["value"]), raw(row)
    if row["id"] == MICRON_LIFE:
        return number if 100 < number < 1000 else max(100 - value, 0)
    if row["name"] != LEVELING and 0 < number <= 100:
        if indicator is not None and (value == 100 or abs(value + number - 100) <= 1):
            return indicator  # Either figure may be what is left, depending on the firmware.
        if value == 100 and row["name"] != WEAROUT:
            return 100 - number  # Phison and Silicon Motion only count in the raw value.
    return max(100 - value, 0)


def sata_percent_used(found: dict[str, Any]) -> int | None:
    """Return the larger of standard indicator and attributes, because each of them stands still on some SSDs."""
    indicator, rows = statistic(found, ENDURANCE), life_attributes(found)
    if indicator == 255 and any(row["name"] == WEAROUT for row in rows):
        indicator = None  # Intel's series 330 and 520 say so from their first day.
    if indicator is not None and not found.get("in_smartctl_database", True):
        return indicator
    figures = [indicator, *(percent_used(row, indicator) for row in rows)]
    return max((one for one in figures if one is not None), default=None)


def wear(found: dict[str, Any]) -> float | None:
    """Return the used share of an SSD's rated life, if it reports that."""
    other = found.get("scsi_percentage_used_endurance_indicator", sata_percent_used(found))
    used = found.get(NVME, {}).get("percentage_used", other)
    return None if used is None or found.get("rotation_rate") else float(used) / 100


def is_failing(found: dict[str, Any]) -> bool:
    """Whether the disk's own check fails, or smartctl marks an attribute as FAILING_NOW. Heat passes by itself."""
    failed = [row["name"] for row in attributes(found) if row.get("when_failed") == "now"]
    is_only_hot = found["smart_status"].get("nvme", {}).get("value") == NVME_TOO_HOT
    return not (found["smart_status"]["passed"] or is_only_hot) or any("Temp" not in name for name in failed)


def messages(found: dict[str, Any], severity: str) -> list[str]:
    """Return what smartctl says besides its report: each `error`, or each piece of `information`."""
    said = found.get("smartctl", {}).get("messages", [])
    return [one["string"].rstrip(".") for one in said if one.get("severity") == severity]


def is_silent(found: dict[str, Any]) -> bool:
    """Whether a disk gives no verdict because it hangs or is dead, unlike one that sleeps or has no SMART."""
    if "passed" in found.get("smart_status", {}) or found.get("smartctl", {}).get("exit_status") == ASLEEP:
        return False
    if not found or any(map(DEAD.search, messages(found, "error"))):
        return True
    device = found.get("device", {})
    if device.get("protocol") == "ATA":
        return bool(found.get("smart_support", {}).get("enabled"))
    # With one that is NOT READY, smartctl ends after its model, before it says whether it has SMART.
    if found.get("scsi_transport_protocol", {}).get("name", "").startswith("SAS") and "smart_support" not in found:
        return True
    # A SATA disk that doesn't identify itself counts as SCSI. Other types without a model are USB bridges.
    return (device.get("protocol") == "SCSI" or device.get("type") == "nvme") and not model(found)


def health(found: dict[str, Any]) -> dict[str, Any]:
    """Return the `state` of a disk (good, failing, asleep or unknown) with its figures, or else the `reason`."""
    if is_silent(found):
        return {"state": "unknown", "reason": "The disk does not answer."}
    if "passed" in found.get("smart_status", {}):
        return {
            "state": "failing" if is_failing(found) else "good",
            "errors": errors(found),
            "wear": wear(found),
            "temperature": found.get("temperature", {}).get("current") or None,
            "hours": found.get("power_on_time", {}).get("hours"),
        }
    if found.get("smartctl", {}).get("exit_status") == ASLEEP:
        return {"state": "asleep", "reason": "The disk is in standby, and is not woken up."}
    said = messages(found, "error")
    if said and "smart_support" not in found:
        return {"state": "unknown", "reason": f"smartctl says: {said[0]}."}
    off = found.get("smart_support", {}).get("enabled") is False
    return {"state": "unknown", "reason": "SMART is turned off." if off else "The device reports no SMART."}
