# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Talk to vCenter or ESXi with pyvmomi. The number of requests doesn't grow with that of the VMs.

Reading an attribute of a managed object would be a request, so all properties come from the property collector.

Private to the collection.
"""

from __future__ import annotations

import socket
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from http.client import HTTPException, HTTPSConnection
from typing import Any
from xml.parsers.expat import ExpatError

from ...base.command import PATIENCE, excerpt
from ...base.resource import Object, ResourceError, import_library
from .datastore import connect

# The versions of the API that the pyvmomi of Debian 12 and 13 knows. A server leaves out what is newer than the asked.
VERSIONS = {"6.7": "vim.version.version12", "6.5": "vim.version.version11", "6.0": "vim.version.version10"}
PAGE = 1000
# The properties of each kind of object, such as Folder.
Wanted = Mapping[str, Sequence[str]]


def kind_of(thing: Any) -> str:
    """Return the name that the API's manual has for the type of an object."""
    return str(getattr(thing, "_wsdlName", ""))


def id_of(thing: Any) -> str:
    """Return the ID of a managed object; empty for none."""
    return str(getattr(thing, "_moId", ""))


class Vsphere:
    """A vCenter or an ESXi host."""

    def __init__(self, login: Object) -> None:
        """`login` has the options of VSPHERE. Nothing is sent yet."""
        self.login, self.host = login, login["host"]
        self.library = import_library("pyVmomi", "python3-pyvmomi")
        self.vim, self.query = self.library.vim, self.library.vmodl.query.PropertyCollector
        self.content: Any = None
        # Those of the server and of this node. An import must not shut down the VMs that have them.
        self.addresses: set[str] = set()

    def connection(self, *_place: object, **_options: object) -> HTTPSConnection:
        """Connect for pyvmomi, which in Debian 12 can only compare fingerprints of SHA-1."""
        connection = connect(self.login)
        connection.sock.settimeout(PATIENCE)
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.addresses |= {connection.sock.getpeername()[0], connection.sock.getsockname()[0]}
        return connection

    @contextmanager
    def explained(self, what: str) -> Iterator[None]:
        """Raise a failure to do `what` as a sentence."""
        try:
            yield
        except self.vim.fault.InvalidLogin as error:
            raise ResourceError(
                f"{self.host} refuses the login of {self.login['user']}; check that user, and url_password."
            ) from error
        except self.vim.fault.NoPermission as error:
            raise ResourceError(
                f"{self.login['user']} may not {what} on {self.host}; give the user the privilege {error.privilegeId}."
            ) from error
        except self.library.vmodl.MethodFault as error:
            raise ResourceError(f"{self.host} refuses to {what} ({excerpt(error.msg or kind_of(error))}).") from error
        except (OSError, HTTPException, ExpatError) as error:
            raise ResourceError(f"{self.host} failed to {what} ({excerpt(error)}); run this again.") from error

    def version(self) -> str:
        """Return the version of the API to speak."""
        with closing(self.connection()) as connection:
            connection.request("GET", "/sdk/vimServiceVersions.xml")
            offered = connection.getresponse().read(1 << 20).decode(errors="replace")
        if not (found := [name for number, name in VERSIONS.items() if f"<version>{number}</version>" in offered]):
            raise ResourceError(f"{self.host} is no vCenter or ESXi from version 6 on; check the source.")
        return found[0]

    @contextmanager
    def session(self) -> Iterator[Vsphere]:
        """Be logged in."""
        with self.explained("log in"):
            stub = self.library.SoapStubAdapter(self.host, self.login["port"], version=self.version(), poolSize=0)
            stub.scheme = self.connection
            self.content = self.vim.ServiceInstance("ServiceInstance", stub).RetrieveContent()
            self.content.sessionManager.Login(self.login["user"], self.login["password"])
        try:
            yield self
        finally:
            # A session that can't be ended expires.
            with suppress(ResourceError), self.explained("log out"):
                self.content.sessionManager.Logout()

    def collect(self, objects: list[Any], wanted: Wanted) -> dict[str, Object]:
        """Return properties by the ID of their object, which is `self`.

        Those that aren't set are missing. So are those that can't be read, which are named in `unreadable`.
        """
        kinds = [self.query.PropertySpec(type=getattr(self.vim, kind), pathSet=list(wanted[kind])) for kind in wanted]
        collector, found = self.content.propertyCollector, []
        with self.explained("read its VMs"):
            spec = self.query.FilterSpec(objectSet=objects, propSet=kinds)
            page = collector.RetrievePropertiesEx([spec], self.query.RetrieveOptions(maxObjects=PAGE))
            while page:
                found += page.objects
                page = collector.ContinueRetrievePropertiesEx(page.token) if page.token else None
        return {
            id_of(one.obj): {"self": one.obj, "unreadable": [item.path for item in one.missingSet]}
            | {item.name: item.val for item in one.propSet}
            for one in found
        }

    def everything(self, wanted: Wanted) -> dict[str, Object]:
        """Return the properties of all objects of some kinds."""
        with self.explained("list its VMs"):
            kinds = [getattr(self.vim, kind) for kind in wanted]
            view = self.content.viewManager.CreateContainerView(self.content.rootFolder, kinds, recursive=True)
        step = self.query.TraversalSpec(type=self.vim.view.ContainerView, path="view", skip=False)
        return self.collect([self.query.ObjectSpec(obj=view, skip=True, selectSet=[step])], wanted)

    def properties(self, things: Iterable[Any], wanted: Wanted) -> dict[str, Object]:
        """Return the properties of some objects."""
        objects = [self.query.ObjectSpec(obj=one) for one in {id_of(one): one for one in things if one}.values()]
        return self.collect(objects, wanted) if objects else {}

    def shut_down(self, vm: Any) -> None:
        """Ask the guest to shut down, and don't wait."""
        with self.explained("shut the VM down"), suppress(self.vim.fault.InvalidPowerState):
            vm.ShutdownGuest()

    def keep_off(self, vm: Any, manager: Any) -> None:
        """Take a VM out of those that start with their host."""
        kinds, default = self.vim.host.AutoStartManager, "systemDefault"
        delays = {"startOrder": -1, "startDelay": -1, "stopDelay": -1}
        entry = kinds.AutoPowerInfo(key=vm, startAction="none", stopAction=default, waitForHeartbeat=default, **delays)
        with self.explained("switch the VM's autostart off"):
            manager.ReconfigureAutostart(kinds.Config(powerInfo=[entry]))
