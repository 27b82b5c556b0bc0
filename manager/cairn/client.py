"""The Python client.

    with Cairn("https://cairn.example.com", token) as cairn:
        change = cairn.propose(Edit(host="web1", settings={"vm_memory": "8GiB"}))
        print(change.diff)
        cairn.wait(cairn.apply(change.id))

All errors are those of `cairn.errors`.
"""

from __future__ import annotations

import os
import ssl
import time
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path
from typing import Any, Self, TypeVar
from urllib.parse import quote

import httpx
from pydantic import BaseModel, TypeAdapter
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect
from websockets.sync.connection import Connection

from cairn.downloads import save
from cairn.errors import Refused, Unavailable
from cairn.models import (
    UNDER_WAY,
    Acceptance,
    Account,
    AccountEdit,
    AuditEntry,
    AuditExport,
    AuditSearch,
    Capacity,
    Change,
    ClusterAddress,
    ClusterOverview,
    Code,
    Delivery,
    Download,
    Edit,
    FileEntry,
    FileList,
    FormerVm,
    Hardware,
    Image,
    ImportChoices,
    ImportPreview,
    Incident,
    Introduction,
    Journal,
    ListedVm,
    Load,
    Login,
    Loss,
    Move,
    MoveOrder,
    NetworkEdit,
    NetworkPart,
    Networks,
    NewAccount,
    Newcomer,
    NewFactor,
    NewImage,
    NewToken,
    Node,
    Occupant,
    Offer,
    Order,
    Outcome,
    Parting,
    Place,
    Power,
    Problem,
    Problems,
    Program,
    Proof,
    Proposal,
    Quota,
    Receiver,
    RecoveryCodes,
    Role,
    Run,
    Setting,
    Shell,
    State,
    Storage,
    StoredImage,
    Task,
    Token,
    Trust,
    Updates,
    Upload,
    UploadState,
    User,
    Verb,
    Vm,
    VmDetails,
    Wanted,
)

T = TypeVar("T")
Progress = Callable[[int, int], None]
BLOCK = 1 << 20
# Seconds that the manager may take to answer.
TIMEOUT = 60
EXAMINATION = 300  # seconds that it may spend on looking at a new server
READING = 900  # seconds that a node may take to open a backup
ERRORS = {each.status: each for each in Refused.__subclasses__()}
PATIENCE = 300  # seconds for which the manager may be away during a run, for example because its own VM moves


class Cairn:
    """A manager's API. If the system doesn't know its authority, `trust` has that as PEM, or the file in CAIRN_CA.

    With a `cluster`, all is about that other cluster, which the manager asks in your name.
    """

    def __init__(self, url: str, token: str = "", trust: str = "", cluster: str = "") -> None:
        self._ssl = trusting(trust)
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}
        prefix = f"/clusters/{quote(cluster, safe='')}" if cluster else ""
        address = f"{url.rstrip('/')}{prefix}/api/v1/"
        self.http = httpx.Client(base_url=address, headers=self._headers, verify=self._ssl, timeout=TIMEOUT)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_other: object) -> None:
        self.http.close()

    # -- The cluster

    def state(self) -> State:
        """Return the whole cluster at one moment."""
        return self._get(State, "state")

    def nodes(self) -> list[Node]:
        """Return all nodes."""
        return self._get(list[Node], "nodes")

    def newcomers(self) -> list[Newcomer]:
        """Return the servers that have booted the installer from the manager."""
        return self._get(list[Newcomer], "newcomers")

    def accept(self, address: str, host_key: str, name: str = "") -> Offer:
        """Trust the host key on such a server's screen. Return the edit that makes it a node, to be proposed."""
        acceptance = Acceptance(host_key=host_key, name=name)
        return self._send(Offer, f"newcomers/{address}/accept", acceptance, timeout=TIMEOUT + EXAMINATION)

    def loss(self, node: str) -> Loss:
        """Return what would happen if a node were lost now."""
        return self._get(Loss, f"nodes/{node}/loss")

    def hardware(self, node: str) -> Hardware:
        """Return a node's disks, with their health and OSDs, and its network interfaces."""
        return self._get(Hardware, f"nodes/{node}/hardware")

    def updates(self, node: str) -> Updates:
        """Return the updates that wait on a node."""
        return self._get(Updates, f"nodes/{node}/updates")

    def journal(self, node: str, **search: str | float) -> Journal:
        """Return the newest lines of a node's journal. `search` has fields of `JournalSearch`."""
        return self._get(Journal, f"nodes/{node}/journal", **search)

    def incidents(self, limit: int = 100) -> list[Incident]:
        """Return which nodes were lost, fenced and back, and which VMs were restarted for it; the last one first."""
        return self._get(list[Incident], "incidents", limit=limit)

    def occupants(self) -> list[Occupant]:
        """Return the VMs and images that fill the pools, the fullest first."""
        return self._get(list[Occupant], "storage/occupants")

    def stored_images(self) -> list[StoredImage]:
        """Return the detached disks, the base images and CDs, and the trash."""
        return self._get(list[StoredImage], "storage/images")

    def move_to_trash(self, image: StoredImage) -> Run:
        """Move a detached disk or an unused image to the trash."""
        return self.start("move_to_trash", {"pool": image.pool, "image": image.name, "id": image.id})

    def restore_from_trash(self, image: StoredImage) -> Run:
        """Return an image from the trash to its pool."""
        return self.start("restore_from_trash", {"pool": image.pool, "image": image.name, "id": image.id})

    def delete_from_trash(self, image: StoredImage) -> Run:
        """Delete exactly this image in the trash, for good."""
        return self.start("delete_from_trash", {"pool": image.pool, "image": image.name, "id": image.id})

    def vms(self, tags: Sequence[str] = (), groups: Sequence[str] = ()) -> list[Vm]:
        """Return all VMs, or those that have all of some tags and are in all of some groups."""
        found = self._get(list[Vm], "vms", tag=list(tags), group=list(groups))
        # An older manager ignores the question, and returns all.
        return [vm for vm in found if {*tags} <= {*vm.tags} and {*groups} <= {*vm.groups}]

    def tags(self) -> dict[str, list[str]]:
        """Return the VMs that have each tag."""
        return self._get(dict[str, list[str]], "tags")

    def groups(self) -> dict[str, list[str]]:
        """Return the VMs in each group of the inventory."""
        return self._get(dict[str, list[str]], "groups")

    def vm(self, name: str) -> VmDetails:
        """Return a VM as it is, and as the inventory declares it."""
        return self._get(VmDetails, f"vms/{name}")

    def places(self, vm: str) -> list[Place]:
        """Return on which nodes a VM may run, and why not on the others."""
        return self._get(list[Place], f"vms/{vm}/places")

    def load(self, name: str, hours: int = 3) -> Load:
        """Return how busy a VM or node was."""
        return self._get(Load, f"load/{name}", hours=hours)

    def networks(self) -> Networks:
        """Return the networks, and who may talk to whom."""
        return self._get(Networks, "networks")

    def quotas(self) -> list[Quota]:
        """Return the quotas, and what is left of each."""
        return self._get(list[Quota], "quotas")

    def storage(self) -> Storage:
        """Return what Ceph stores, and how well it is."""
        return self._get(Storage, "storage")

    def capacity(self, memory: int, vcpus: int) -> Capacity:
        """Return how many more VMs of a size fit."""
        return self._get(Capacity, "capacity", memory=memory, vcpus=vcpus)

    def problems(self) -> list[Problem]:
        """Return what needs somebody."""
        return self._get(list[Problem], "problems")

    def receivers(self) -> list[Receiver]:
        """Return who gets the alerts."""
        return self._get(list[Receiver], "alerts/receivers")

    def test_alerts(self) -> list[Delivery]:
        """Send a test to all receivers, and return whether each has taken it."""
        return self._send(list[Delivery], "alerts/test")

    def events(self) -> Generator[State | Run]:
        """Return the cluster's state and the runs each time they change, for ever."""
        kinds: dict[str, type[State | Run]] = {"state": State, "run": Run}
        # If nothing happens, the server says so every 15 seconds.
        with self._open("GET", "events") as response:
            event = ""
            for line in response.iter_lines():
                name, _other, value = line.partition(": ")
                event = value if name == "event" else event
                if name == "data" and event in kinds:
                    yield kinds[event].model_validate_json(value)

    def serial(self, vm: str) -> Connection:
        """Connect with a VM's serial console. The connection sends and receives bytes."""
        return self._socket(f"vms/{quote(vm)}/serial")

    def shell(self, node: str) -> Connection:
        """Open a root shell on a node. The connection sends and receives bytes; a `Window` as JSON sets its size."""
        return self._socket(f"nodes/{quote(node)}/shell")

    def shells(self, limit: int = 100) -> list[Shell]:
        """Return who has opened a shell on which node; the last one first."""
        return self._get(list[Shell], "shells", limit=limit)

    def _socket(self, path: str) -> Connection:
        url = self.http.base_url.join(path)
        secure = self._ssl if url.scheme == "https" else None
        address = str(url.copy_with(scheme="wss" if secure else "ws"))
        try:
            return connect(address, additional_headers=self._headers, ssl=secure, open_timeout=TIMEOUT)
        except InvalidStatus as error:
            raise refusal(httpx.Response(error.response.status_code, content=error.response.body)) from error
        except OSError as error:
            raise _silence(url.host, error) from error

    # -- The inventory

    def declaration(self, vm: str) -> Offer:
        """Return the edit that declares a VM which the inventory lacks, such as an imported one, to be proposed."""
        return self._get(Offer, f"vms/{vm}/declaration")

    def settings(self, host: str) -> list[Setting]:
        """Return the variables of a VM or node, with the file and line that set them."""
        return self._get(list[Setting], f"settings/{host}")

    def setting_names(self) -> dict[str, list[str]]:
        """Return the settings that you may give a VM, a node, and each kind of network."""
        return self._get(dict[str, list[str]], "settings")

    def network_parts(self) -> list[NetworkPart]:
        """Return each network, VLAN, bond, router, balancer and security group, with its options."""
        return self._get(list[NetworkPart], "networks/parts")

    def propose_network(self, edit: NetworkEdit) -> Change:
        """Propose to create, change or remove one of them. Nothing happens yet."""
        return self._send(Change, "networks/changes", edit)

    def changes(self, limit: int = 100) -> list[Change]:
        """Return the latest changes, the last one first."""
        return self._get(list[Change], "changes", limit=limit)

    def change(self, change: str) -> Change:
        """Return a change with its diff and its effects."""
        return self._get(Change, f"changes/{change}")

    def propose(self, *edits: Edit, title: str = "") -> Change:
        """Propose a change of the inventory. Nothing happens yet."""
        return self._send(Change, "changes", Proposal(edits=list(edits), title=title))

    def establish(self, wanted: Wanted, *, check: bool = False) -> Outcome:
        """Begin to make VMs and networks as they are wanted, by one change; with `check`, only propose that."""
        return self._send(Outcome, "wanted", wanted, params={"check": check}, timeout=2 * TIMEOUT)

    def apply(self, change: str) -> Run:
        """Write a change to the inventory, and start the run that applies it."""
        return self._send(Run, f"changes/{change}/apply")

    def revert(self, change: str, *, empty_disks: bool = False) -> Change:
        """Propose the way back. Disks come back from the trash, unless you ask for `empty_disks`."""
        return self._send(Change, f"changes/{change}/revert", params={"empty_disks": True} if empty_disks else {})

    def rename(self, vm: str, new_name: str) -> Change:
        """Propose to give a VM another name, in the inventory and in the cluster. Nothing happens yet."""
        return self.propose(Edit(host=vm, new_name=new_name))

    def discard(self, change: str) -> None:
        """Forget a change that wasn't applied."""
        self._call("DELETE", f"changes/{change}")

    # -- Images and uploads

    def images(self) -> list[Image]:
        """Return the images and CDs that VMs can use."""
        return self._get(list[Image], "images")

    def add_image(self, name: str, upload: str) -> Change:
        """Propose that an upload becomes an image."""
        return self._send(Change, "images", NewImage(name=name, upload=upload))

    def remove_image(self, name: str) -> Change:
        """Propose to take an image out of the inventory."""
        return self._send(Change, f"images/{name}/remove")

    def uploads(self) -> list[Upload]:
        """Return the files that the manager keeps, the last one first."""
        return self._get(list[Upload], "uploads")

    def upload(self, path: str | Path, progress: Progress = lambda _sent, _size: None) -> Upload:
        """Send an ISO, a disk image or an OVA to the manager. `progress` hears the bytes so far, and of all."""
        with open(path, "rb") as file:
            size = os.fstat(file.fileno()).st_size

            def blocks() -> Iterator[bytes]:
                while block := file.read(BLOCK):
                    yield block
                    progress(file.tell(), size)

            # A refusal of the file itself would only be heard when all of it is sent.
            self._call("GET", "room", params={"size": size})
            more = {"headers": {"Content-Length": str(size)}, "timeout": httpx.Timeout(TIMEOUT, read=None)}
            answer = self._call("POST", "uploads", params={"name": Path(path).name}, content=blocks(), **more)
        return Upload.model_validate_json(answer.content)

    def download(self, url: str, checksum: str = "", progress: Progress = lambda _sent, _size: None) -> Upload:
        """Let the manager fetch such a file, and wait until it has it."""
        found = self._send(Upload, "downloads", Download(url=url, checksum=checksum))
        while (found := self._get(Upload, f"uploads/{found.id}")).state == UploadState.ARRIVING:
            progress(found.received, found.size)
            time.sleep(0.3)
        if found.state == UploadState.FAILED:
            raise Refused(found.problem)
        return found

    def discard_upload(self, upload: str) -> None:
        """Delete an upload, or stop one that is arriving."""
        self._call("DELETE", f"uploads/{upload}")

    def preview_import(self, upload: str, choices: ImportChoices) -> ImportPreview:
        """Return what an uploaded machine would become, and what is not carried over."""
        return self._send(ImportPreview, f"uploads/{upload}/preview", choices)

    def import_vm(self, upload: str, choices: ImportChoices) -> Run:
        """Import an uploaded machine. Some seconds after the run, the inventory has the VM."""
        return self._send(Run, f"uploads/{upload}/import", choices)

    # -- Runs

    def verbs(self) -> list[Verb]:
        """Return what you may run."""
        return self._get(list[Verb], "verbs")

    def start(self, verb: str, answers: dict[str, Any], *, check: bool = False) -> Run:
        """Run a verb, or only predict what it would change."""
        return self._send(Run, "runs", Order(verb=verb, answers=answers, check=check))

    def power(self, vms: list[str], state: str) -> list[Run]:
        """Bring VMs into one of the states of `Power`. The inventory remembers it for those that it has."""
        return self._send(list[Run], "power", Power.model_validate({"vms": vms, "state": state}))

    def tasks(self, vm: str = "", limit: int = 100) -> list[Task]:
        """Return all that runs or waits, whoever has started it, and then up to `limit` runs that have ended."""
        return self._get(list[Task], "tasks", vm=vm, limit=limit)

    def runs(self, text: str = "", who: str = "", limit: int = 100) -> list[Run]:
        """Return the latest runs, the last one first."""
        return self._get(list[Run], "runs", text=text, who=who, limit=limit)

    def run(self, run: str) -> Run:
        """Return a run with its steps."""
        return self._get(Run, f"runs/{run}")

    def output(self, run: str) -> str:
        """Return what Ansible has printed."""
        return self._call("GET", f"runs/{run}/output").text

    def cancel(self, run: str, *, now: bool = False) -> Run:
        """Cancel a run that waits; stop another after its current step, or `now`."""
        answer = self._call("DELETE", f"runs/{run}", params={"now": True} if now else {})
        return TypeAdapter(Run).validate_json(answer.content)

    def follow(self, run: Run, every: float = 0.5) -> Iterator[Run]:
        """Return a run again and again, until it has ended."""
        yield run
        seen = time.monotonic()
        while run.state in UNDER_WAY:
            time.sleep(every)
            try:
                run, seen = self.run(run.id), time.monotonic()
            except Unavailable:
                if seen + PATIENCE < time.monotonic():
                    raise
            yield run

    def wait(self, run: Run) -> Run:
        """Return a run when it has ended."""
        return list(self.follow(run))[-1]

    # -- Yourself

    def login(self, name: str, password: str, program: str, code: str = "") -> str:
        """Return a new token. `code` is that of your second factor."""
        return self._send(NewToken, "login", Login(name=name, password=password, program=program, code=code)).token

    def create_token(self, program: str, days: int | None = None, role: Role | None = None) -> str:
        """Return another token of yours, which may expire after some days, and have a lower role."""
        return self._send(NewToken, "tokens", Program(program=program, days=days, role=role)).token

    def change_password(self, old: str, new: str) -> None:
        """Change your password. All your other logins and tokens end."""
        self._call("POST", "users/me/password", json={"password": old, "new": new})

    def offer_factor(self, password: str) -> NewFactor:
        """Return the secret for an app that is to be your second factor."""
        return self._send(NewFactor, "users/me/factor", Proof(password=password))

    def confirm_factor(self, code: str) -> list[str]:
        """Turn on the second factor with the app's first code. Return the recovery codes."""
        return self._send(RecoveryCodes, "users/me/factor/confirm", Code(code=code)).codes

    def remove_factor(self, code: str) -> None:
        """Turn off your second factor."""
        self._call("POST", "users/me/factor/remove", json={"code": code})

    def me(self) -> User:
        """Return who you are, and what you may do."""
        return self._get(User, "users/me")

    def tokens(self) -> list[Token]:
        """Return where you are logged in."""
        return self._get(list[Token], "tokens")

    def revoke(self, token: str) -> None:
        """End one of your logins, by its ID."""
        self._call("DELETE", f"tokens/{token}")

    # -- Users

    def accounts(self) -> list[Account]:
        """Return the users."""
        return self._get(list[Account], "accounts")

    def add_account(self, new: NewAccount) -> Account:
        """Add a user. It is a commit, and counts at once."""
        return self._send(Account, "accounts", new)

    def change_account(self, name: str, edit: AccountEdit) -> Account:
        """Change what the edit was given about a user."""
        given = edit.model_dump(mode="json", exclude_unset=True)
        return Account.model_validate_json(self._call("PATCH", f"accounts/{name}", json=given).content)

    def remove_account(self, name: str) -> None:
        """Remove a user."""
        self._call("DELETE", f"accounts/{name}")

    def reset_factor(self, name: str) -> None:
        """Remove the second factor of a user who has lost it."""
        self._call("DELETE", f"accounts/{name}/factor")

    def audit(self, search: AuditSearch) -> Iterator[AuditEntry]:
        """Yield the entries of the audit log that match, the last one first."""
        with self._open("GET", "audit", params=search.model_dump(mode="json", exclude_defaults=True)) as answer:
            yield from map(AuditEntry.model_validate_json, answer.iter_lines())

    def export_audit(self, export: AuditExport) -> Iterator[str]:
        """Yield them as the pieces of a file."""
        with self._open("GET", "audit", params=export.model_dump(mode="json", exclude_defaults=True)) as answer:
            yield from answer.iter_text()

    # -- Several clusters

    def clusters(self) -> list[ClusterOverview]:
        """Return the health and room of all clusters that the manager shows, its own first."""
        return self._get(list[ClusterOverview], "clusters")

    def search(self, text: str = "") -> list[ListedVm]:
        """Return the VMs of all clusters, or those with some words in their name, address, node, cluster or groups."""
        return self._get(list[ListedVm], "search", text=text)

    def start_move(self, order: MoveOrder) -> Move:
        """Begin to move a running VM to another cluster, or to finish that."""
        return self._send(Move, "moves", order)

    def move(self, move: str) -> Move:
        """Return how far a move is."""
        return self._get(Move, f"moves/{move}")

    def add_cluster(self, name: str, address: ClusterAddress) -> Introduction:
        """Show another cluster. Its manager must then be given a trust with the hash that this returns."""
        return Introduction.model_validate_json(
            self._call("PUT", f"clusters/{name}", json=address.model_dump()).content
        )

    def remove_cluster(self, name: str) -> Parting:
        """Forget another cluster, and ask it to end its trust."""
        return Parting.model_validate_json(self._call("DELETE", f"clusters/{name}").content)

    def trusts(self) -> list[Trust]:
        """Return the clusters through whose managers people may use this one."""
        return self._get(list[Trust], "trusts")

    def give_trust(self, trust: Trust) -> Trust:
        """Let people come through another manager. It is a commit, and counts at once."""
        return self._send(Trust, "trusts", trust)

    def take_trust_back(self, name: str) -> None:
        """End a trust at once."""
        self._call("DELETE", f"trusts/{name}")

    # -- Files in backups, and exports

    def backup_files(self, vm: str, backup: str, path: str = "/") -> FileList:
        """Return what a folder in a backup has; for /, its file systems."""
        answer = self._call("GET", f"vms/{vm}/backups/{backup}/files", params={"path": path}, timeout=TIMEOUT + READING)
        return FileList.model_validate_json(answer.content)

    def save_from_backup(self, vm: str, backup: str, path: str, folder: Path) -> Path:
        """Save a file of a backup in a folder, or a folder of it as a tar archive. Return the new file."""
        return self._save(f"vms/{vm}/backups/{backup}/content", folder, path=path)

    def former_vms(self) -> list[FormerVm]:
        """Return the backups that never expire, because their VMs are gone or no longer backed up."""
        answer = self._call("GET", "backups/former", timeout=TIMEOUT + READING)
        return TypeAdapter(list[FormerVm]).validate_json(answer.content)

    def delete_backups(self, vm: str, backups: list[str]) -> Run:
        """Delete exactly these backups of a removed VM, for good."""
        return self.start("delete_backups", {"of": vm, "ids": " ".join(backups)})

    def exported(self, run: str) -> list[FileEntry]:
        """Return the files that an export has written."""
        return self._get(list[FileEntry], f"runs/{run}/files")

    def save_exported(self, run: str, name: str, folder: Path) -> Path:
        """Save one of them in a folder, and return the new file."""
        return self._save(f"runs/{run}/files/{name}", folder)

    # -- HTTP

    def _save(self, address: str, folder: Path, **query: str) -> Path:
        with self._open("GET", address, params=query, timeout=TIMEOUT + READING) as response:
            return save(response, folder)

    def _get(self, kind: type[T], path: str, **query: Any) -> T:
        return TypeAdapter(kind).validate_json(self._call("GET", path, params=query).content)

    def _send(self, kind: type[T], path: str, body: BaseModel | None = None, **more: Any) -> T:
        # An older manager refuses fields that it doesn't know.
        content = body.model_dump(mode="json", exclude_defaults=True) if body else None
        return TypeAdapter(kind).validate_json(self._call("POST", path, json=content, **more).content)

    def _call(self, method: str, path: str, **more: Any) -> httpx.Response:
        with self._open(method, path, **more) as response:
            response.read()
            return response

    @contextmanager
    def _open(self, method: str, path: str, **more: Any) -> Iterator[httpx.Response]:
        """Send a request, and raise the server's problems."""
        try:
            with self.http.stream(method, quote(path), **more) as response:
                if response.is_error:
                    raise refusal(response)
                yield response
        except httpx.TransportError as error:
            raise _silence(self.http.base_url.host, error) from error


def trusting(trust: str) -> ssl.SSLContext:
    """Return what accepts only one authority; by default, those of the system and that in CAIRN_CA."""
    context = ssl.create_default_context(cadata=trust or None)
    file = "" if trust else os.environ.get("CAIRN_CA", "")
    try:
        if file:
            context.load_verify_locations(os.path.expanduser(file))
    except OSError as error:
        raise Refused(f"CAIRN_CA: {file} is not a file with a certificate; correct it, or unset it.") from error
    if trust or file:
        # The user has seen this very certificate, so it need not be one of a public authority.
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


def fingerprint_of(certificate: bytes) -> str:
    """Return the SHA-256 of a certificate in DER."""
    return sha256(certificate).hexdigest()


def unverified(error: BaseException | None) -> ssl.SSLCertVerificationError | None:
    """Return the cause of an error, if that is a certificate."""
    while error and not isinstance(error, ssl.SSLCertVerificationError):
        error = error.__cause__ or error.__context__
    return error if isinstance(error, ssl.SSLCertVerificationError) else None


def _silence(host: str, error: Exception) -> Unavailable:
    """Return why there is no answer."""
    if not (cause := unverified(error)):
        return Unavailable(f"{host} does not answer: {error}.")
    return Unavailable(
        f"The certificate of {host} can't be verified: {cause.verify_message.rstrip('.')}. If the cluster has issued "
        "it, set CAIRN_CA to a copy of a node's /etc/pki/CA/cacert.pem."
    )


def refusal(response: httpx.Response) -> Refused:
    """Return the exception that an answer stands for."""
    try:
        problems = Problems.model_validate_json(response.read()).problems
    except ValueError:
        problems = [Problem(text=f"The manager answers {response.status_code} {response.reason_phrase}.")]
    return ERRORS.get(response.status_code, Unavailable if response.status_code > 500 else Refused)(*problems)
