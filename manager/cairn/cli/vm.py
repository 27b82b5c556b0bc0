"""cairn vm ..."""

from __future__ import annotations

from itertools import takewhile
from typing import Annotated

import typer

from cairn.cli import console
from cairn.cli.command import Wait, Yes, command
from cairn.cli.config import connect
from cairn.cli.follow import consent, follow, power, undeclared
from cairn.cli.names import VmName, VmNames, check_name, check_vms, node_names, setting_names, vm_names
from cairn.cli.selection import Groups, Tags, chosen, matching, selecting, tag_names
from cairn.cli.settings import read
from cairn.cli.show import Members, say
from cairn.models import Edit, Run, RunState, Setting, Vm, VmDetails, VmState
from cairn.models.changes import retagged
from cairn.sorting import KEYS, ordered
from cairn.words import hint

app = typer.Typer(help="Virtual machines.", no_args_is_help=True)
Settings = Annotated[
    list[str],
    typer.Argument(
        metavar="SETTING=VALUE...", help="As in the inventory: vm_memory=8GiB.", autocompletion=setting_names
    ),
]
VmsAndSettings = Annotated[
    list[str],
    typer.Argument(
        metavar="[VM]... SETTING=VALUE...",
        help="As in the inventory: vm_memory=8GiB.",
        autocompletion=lambda ctx, incomplete: [*vm_names(incomplete), *setting_names(ctx, incomplete)],
    ),
]
Added = Annotated[
    list[str] | None, typer.Option("--add", metavar="TAG", help="A tag to give.", autocompletion=tag_names)
]
Removed = Annotated[
    list[str] | None, typer.Option("--remove", metavar="TAG", help="A tag to take away.", autocompletion=tag_names)
]
Group = Annotated[str, typer.Option(help="The group of the inventory that the VM belongs to.")]
DeleteDisks = Annotated[bool, typer.Option("--delete-disks", help="Move its disks to the trash.", show_default=False)]
FromCd = Annotated[bool, typer.Option("--from-cd", help="From the first CD, this time only.", show_default=False)]
OnNode = Annotated[str, typer.Option("--node", help="Only those on this node.", autocompletion=node_names)]
InState = Annotated[VmState | None, typer.Option("--state", help="Only those in this state.")]
Sort = Annotated[
    str,
    typer.Option(help=f"By {', '.join(KEYS)}. A minus reverses it: -cpu.", autocompletion=lambda: list(KEYS)),
]
Node = Annotated[str, typer.Option("--to", help="The default is the cluster's choice.", autocompletion=node_names)]


@command(app, "list")
def list_all(
    *, tag: Tags = None, group: Groups = None, node: OnNode = "", state: InState = None, sort: Sort = "name"
) -> list[Vm]:
    """List the VMs."""
    if (key := sort.removeprefix("-")) not in KEYS:
        advice = hint(key, KEYS) or f"; choose one of {', '.join(KEYS)}."
        raise typer.BadParameter(f"VMs can't be sorted by {key}{advice}", param_hint="--sort")
    cairn = connect()
    if node:
        cluster = cairn.state()
        # A tenant only knows the nodes of their VMs.
        check_name("node", node, {one.name for one in cluster.nodes} | {vm.node or "" for vm in cluster.vms})
    return ordered(
        (vm for vm in matching(cairn, tag, group) if node in ("", vm.node) and state in (None, vm.state)), sort
    )


@command(app, "show")
def show(vm: VmName) -> VmDetails:
    """Show a VM, with the settings that the inventory declares."""
    return connect().vm(vm)


@command(app, "settings")
def settings(vm: VmName) -> list[Setting]:
    """List all settings of a VM, with the file and line that set them."""
    return connect().settings(vm)


@command(app, "add")
def add(name: str, settings: Settings, *, group: Group = "vms", yes: Yes = False, wait: Wait = True) -> Run:
    """Create a VM: cairn vm add web3 vm_image=debian-13 vm_memory=4GiB."""
    edit = Edit(host=name, settings=read(settings), group=group, new=True)
    cairn = connect()
    return consent(cairn, cairn.propose(edit), yes=yes, wait=wait)


@command(app, "edit")
def edit(words: VmsAndSettings, *, tag: Tags = None, group: Groups = None, yes: Yes = False, wait: Wait = True) -> Run:
    """Change settings of VMs: cairn vm edit web1 vm_memory=8GiB."""
    vms = list(takewhile(lambda word: "=" not in word, words[:-1]))
    cairn, settings = connect(), read(words[len(vms) :])
    edits = [Edit(host=vm, settings=settings) for vm in chosen(cairn, vms, tag, group)]
    return consent(cairn, cairn.propose(*edits), yes=yes, wait=wait)


@command(app, "tags")
def list_tags() -> list[Members]:
    """List the tags with their VMs."""
    return [Members(name=name, vms=vms) for name, vms in connect().tags().items()]


@command(app, "tag")
@selecting()
def retag(
    vms: VmNames, *, add: Added = None, remove: Removed = None, yes: Yes = False, wait: Wait = True
) -> Run | None:
    """Give VMs tags, or take some away: cairn vm tag web1 web2 --add prod."""
    if not (add or remove):
        raise typer.BadParameter("Give --add or --remove.")
    cairn = connect()
    tags = cairn.tags()
    had = {vm: [name for name, own in tags.items() if vm in own] for vm in vms}
    if edits := retagged(had, add or (), remove or ()):
        change = cairn.propose(*edits)
        # A template may make other settings depend on a tag. Only then is there a prediction to agree to.
        return consent(cairn, change, yes=yes or not change.run, wait=wait)
    check_vms(cairn, vms)
    say("They are tagged so already.")
    return None


@command(app, "declare")
def declare(vm: VmName, *, yes: Yes = False, wait: Wait = True) -> Run:
    """Add a VM to the inventory that only the cluster has, such as an imported or restored one."""
    cairn = connect()
    offer = cairn.declaration(vm)
    for remark in offer.remarks:
        say(remark, "yellow")
    return consent(cairn, cairn.propose(offer.edit, title=f"{vm}: added to the inventory"), yes=yes, wait=wait)


@command(app, "rename")
def rename(vm: VmName, new_name: str, *, yes: Yes = False, wait: Wait = True) -> Run:
    """Give a VM another name, in the inventory and in the cluster. That restarts it."""
    cairn = connect()
    return consent(cairn, cairn.rename(vm, new_name), yes=yes, wait=wait)


@command(app, "remove")
@selecting(spare=True)
def remove(vms: VmNames, *, delete_disks: DeleteDisks = False, yes: Yes = False, wait: Wait = True) -> Run:
    """Remove VMs from the inventory and the cluster. Protected ones among those of --tag and --group stay."""
    cairn = connect()
    for vm in undeclared(cairn, vms):
        say(f"Only a VM of the inventory can be removed, so {vm} is added to it first.", "yellow")
        run: Run = declare(vm, yes=yes)
        if run.state != RunState.DONE:
            return run
    edits = [Edit(host=vm, remove=True, settings={"vm_delete_disks": True} if delete_disks else {}) for vm in vms]
    return consent(cairn, cairn.propose(*edits), yes=yes, wait=wait)


@command(app, "start")
@selecting()
def start(vms: VmNames, *, from_cd: FromCd = False, wait: Wait = True) -> Run:
    """Start VMs. With --from-cd, those that run shut down first."""
    return power(connect(), vms, "from_cd" if from_cd else "running", wait=wait)


@command(app, "stop")
@selecting()
def stop(vms: VmNames, *, wait: Wait = True) -> Run:
    """Shut VMs down. They stay off until you start them."""
    return power(connect(), vms, "stopped", wait=wait)


@command(app, "pause")
@selecting()
def pause(vms: VmNames, *, wait: Wait = True) -> Run:
    """Pause VMs. They keep their memory."""
    return power(connect(), vms, "paused", wait=wait)


@command(app, "restart")
@selecting()
def restart(vms: VmNames, *, wait: Wait = True) -> Run:
    """Restart VMs."""
    cairn = connect()
    return follow(cairn, cairn.start("power", {"vms": vms, "power": "restarted"}), wait=wait)


@command(app, "power-off")
@selecting()
def power_off(vms: VmNames, *, wait: Wait = True) -> Run:
    """Cut the power of VMs. They lose what they have not written yet, and stay off until you start them."""
    return power(connect(), vms, "powered_off", wait=wait)


@command(app, "reset")
@selecting()
def reset(vms: VmNames, *, wait: Wait = True) -> Run:
    """Reset VMs. They lose what they have not written yet."""
    return power(connect(), vms, "reset", wait=wait)


@command(app, "migrate")
@selecting()
def migrate(vms: VmNames, *, to: Node = "", wait: Wait = True) -> Run:
    """Move VMs to another node. They keep running. Ctrl-C cancels that."""
    cairn = connect()
    # The nodes cancel the migrations of a run that has ended.
    return follow(cairn, cairn.start("migrate", {"vms": vms, "to": to}), wait=wait, cancels=True)


@command(app, "cancel-migration")
@selecting()
def cancel_migration(vms: VmNames, *, wait: Wait = True) -> Run:
    """Cancel the migration of VMs. They keep running where they are."""
    cairn = connect()
    return follow(cairn, cairn.start("cancel_migration", {"vms": vms}), wait=wait)


@command(app, "console")
def open_console(vm: VmName) -> None:
    """Connect with a VM's serial console. Ctrl+] ends it."""
    console.run(connect(), vm)
