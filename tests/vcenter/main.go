// A vCenter for the tests: govmomi's simulator behind a proxy. The simulator shows every file to everybody at any time.
// The proxy demands the login, refuses the disks of a running VM, and can be slow or drop connections.
//
// It reads a Plan as JSON, prints its port, and serves until its input ends. stand_in.py is its other half.
package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/vmware/govmomi"
	"github.com/vmware/govmomi/find"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vapi/rest"
	_ "github.com/vmware/govmomi/vapi/simulator"
	"github.com/vmware/govmomi/vapi/tags"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
)

type Plan struct {
	User, Password string
	Esxi           bool
	Others         int // further VMs, without data
	Vms            []Vm
}

type Vm struct {
	Name, Folder, Guest, Network, Mac string
	Notes                             string
	Tags                              []string // no two VMs have the same
	Disks                             []string // raw files
	Memory                            int64
	Off, Autostart, Snapshot          bool
	Deaf                              bool // it ignores the request to shut down
}

// What a test can change and read, at /test.
type State struct {
	Calls    []string          // of the API
	Logins   int               // with the password, for files
	Refused  int               // wrong ones
	Bytes    int64             // of disks
	Cuts     int               // the next answers with more than a sector break off
	Expire   bool              // forget the sessions for files, once
	Rate     float64           // bytes per second, for all connections together
	Delay    float64           // seconds before each answer with data
	Start    string            // start this VM, which writes to its disks
	Stop     string            // switch this one off
	Power    map[string]string // of each VM
	Starting []string          // the VMs that start with their host
}

var (
	plan      Plan
	state     State
	lock      sync.Mutex
	free      time.Time // when the line has sent all that waits
	sessions  = map[string]bool{}
	machines  = map[string]*simulator.VirtualMachine{}
	owners    = map[string]string{} // the VM of each file with data
	autostart = &types.HostAutoStartManagerConfig{Defaults: &types.AutoStartDefaults{Enabled: types.NewBool(true)}}
	datastore string
	method    = regexp.MustCompile(`Body>\s*<(\w+)[^>]*>\s*<_this[^>]*>([^<]*)`)
	ctx       = context.Background()
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// The simulator has none.
type AutoStart struct{ mo.HostAutoStartManager }

func (*AutoStart) ReconfigureAutostart(request *types.ReconfigureAutostart) soap.HasFault {
	for _, wanted := range request.Spec.PowerInfo {
		for at, old := range autostart.PowerInfo {
			if old.Key == wanted.Key {
				autostart.PowerInfo[at] = wanted
			}
		}
	}
	return &methods.ReconfigureAutostartBody{Res: new(types.ReconfigureAutostartResponse)}
}

// As in ESXi, the name of the file with the data only stands in the descriptor, and CID follows the content.
func describe(file string) {
	size := must(os.Stat(path.Join(datastore, file+"-data.vmdk"))).Size()
	text := "# Disk DescriptorFile\nversion=1\nencoding=\"UTF-8\"\nCID=%08x\nparentCID=ffffffff\ncreateType=\"vmfs\"\n\nRW %d VMFS \"%s-data.vmdk\"\n"
	text = fmt.Sprintf(text, uint32(time.Now().UnixNano()), size/512, path.Base(file))
	check(os.WriteFile(path.Join(datastore, file+".vmdk"), []byte(text), 0600))
}

func create(finder *find.Finder, top *object.Folder, wanted Vm) {
	folder := top
	if wanted.Folder != "" {
		if folder, _ = finder.Folder(ctx, top.InventoryPath+"/"+wanted.Folder); folder == nil {
			folder = must(top.CreateFolder(ctx, wanted.Folder))
		}
	}
	var devices object.VirtualDeviceList
	controller := must(devices.CreateSCSIController("pvscsi"))
	devices = append(devices, controller)
	for number, file := range wanted.Disks {
		disk := devices.CreateDisk(controller.(types.BaseVirtualController), types.ManagedObjectReference{}, fmt.Sprintf("[LocalDS_0] %s/disk%d", wanted.Name, number))
		disk.Key, disk.CapacityInBytes = int32(2000+number), must(os.Stat(file)).Size()
		disk.CapacityInKB = disk.CapacityInBytes / 1024
		disk.Backing.(*types.VirtualDiskFlatVer2BackingInfo).Datastore = nil
		devices = append(devices, disk)
	}
	card := must(devices.CreateEthernetCard("vmxnet3", must(must(finder.Network(ctx, wanted.Network)).EthernetCardBackingInfo(ctx))))
	card.(types.BaseVirtualEthernetCard).GetVirtualEthernetCard().MacAddress = wanted.Mac
	card.GetVirtualDevice().Connectable = &types.VirtualDeviceConnectInfo{StartConnected: true}
	spec := types.VirtualMachineConfigSpec{Name: wanted.Name, GuestId: wanted.Guest, MemoryMB: wanted.Memory, Annotation: wanted.Notes}
	spec.Files = &types.VirtualMachineFileInfo{VmPathName: "[LocalDS_0]"}
	spec.DeviceChange = must(append(devices, card).ConfigSpec(types.VirtualDeviceConfigSpecOperationAdd))
	host := must(finder.HostSystemList(ctx, "*/*"))[0]
	created := must(must(folder.CreateVM(ctx, spec, must(host.ResourcePool(ctx)), host)).WaitForResult(ctx, nil))
	reference := created.Result.(types.ManagedObjectReference)
	vm, machine := object.NewVirtualMachine(top.Client(), reference), simulator.Map.Get(reference).(*simulator.VirtualMachine)
	for _, name := range wanted.Tags {
		client := rest.NewClient(top.Client())
		check(client.Login(ctx, url.UserPassword(plan.User, plan.Password)))
		manager := tags.NewManager(client)
		category := must(manager.CreateCategory(ctx, &tags.Category{Name: name}))
		check(manager.AttachTag(ctx, must(manager.CreateTag(ctx, &tags.Tag{Name: name, CategoryID: category})), reference))
	}
	if wanted.Snapshot {
		check(must(vm.CreateSnapshot(ctx, "before", "", false, false)).Wait(ctx))
	}
	if !wanted.Off {
		check(must(vm.PowerOn(ctx)).Wait(ctx))
		machine.Guest.ToolsRunningStatus = "guestToolsRunning"
	}
	if wanted.Autostart {
		entry := types.AutoStartPowerInfo{Key: reference, StartOrder: 1, StartAction: "PowerOn", StopAction: "systemDefault", WaitForHeartbeat: "no"}
		autostart.PowerInfo = append(autostart.PowerInfo, entry)
	}
	machines[wanted.Name] = machine
	for number, file := range wanted.Disks {
		name := fmt.Sprintf("%s/disk%d", wanted.Name, number)
		check(os.Symlink(file, path.Join(datastore, name+"-data.vmdk")))
		owners["/folder/"+name+"-data.vmdk"] = wanted.Name
		describe(name)
	}
	// It takes the sizes of the files from empty ones.
	machine.LayoutEx.File, machine.LayoutEx.Disk = nil, nil
}

// A slow line, which may break.
type line struct {
	http.ResponseWriter
	cut bool
}

func (out line) Write(data []byte) (int, error) {
	if out.cut {
		out.ResponseWriter.Write(data[:len(data)/2])
		out.ResponseWriter.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	}
	lock.Lock()
	state.Bytes += int64(len(data))
	// The buffers of a network make up for a sleep that was too long.
	if earliest := time.Now().Add(-20 * time.Millisecond); free.Before(earliest) {
		free = earliest
	}
	if state.Rate > 0 {
		free = free.Add(time.Duration(float64(len(data)) / state.Rate * float64(time.Second)))
	}
	until := free
	lock.Unlock()
	time.Sleep(time.Until(until))
	return out.ResponseWriter.Write(data)
}

// Return the status that refuses a request for a file, or else whether its answer breaks off.
func admit(out http.ResponseWriter, request *http.Request) (int, bool) {
	lock.Lock()
	defer lock.Unlock()
	cookie, _ := request.Cookie("vmware_soap_session")
	if user, password, given := request.BasicAuth(); given && user == plan.User && password == plan.Password {
		state.Logins++
		session := fmt.Sprint(time.Now().UnixNano())
		sessions[session] = true
		out.Header().Set("Set-Cookie", `vmware_soap_session="`+session+`"; Path=/; HttpOnly; Secure`)
	} else if given || cookie == nil || !sessions[cookie.Value] {
		if given {
			state.Refused++
		}
		return http.StatusUnauthorized, false
	}
	owner, isDisk := owners[request.URL.Path]
	if isDisk && machines[owner].Runtime.PowerState != "poweredOff" {
		return http.StatusInternalServerError, false
	}
	var first, last int64
	fmt.Sscanf(request.Header.Get("Range"), "bytes=%d-%d", &first, &last)
	if isDisk && state.Cuts > 0 && last-first >= 512 {
		state.Cuts--
		return 0, true
	}
	return 0, false
}

func control(out http.ResponseWriter, request *http.Request) {
	lock.Lock()
	defer lock.Unlock()
	check(json.NewDecoder(request.Body).Decode(&state))
	if state.Expire {
		clear(sessions)
	}
	if machine := machines[state.Stop]; machine != nil {
		machine.Runtime.PowerState = "poweredOff"
	}
	for file, owner := range owners {
		if owner == state.Start {
			machines[owner].Runtime.PowerState, machines[owner].Guest.ToolsRunningStatus = "poweredOn", "guestToolsRunning"
			describe(strings.TrimSuffix(strings.TrimPrefix(file, "/folder/"), "-data.vmdk"))
		}
	}
	state.Expire, state.Start, state.Stop, state.Power, state.Starting = false, "", "", map[string]string{}, []string{}
	for name, machine := range machines {
		state.Power[name] = string(machine.Runtime.PowerState)
		for _, entry := range autostart.PowerInfo {
			if entry.Key == machine.Self && entry.StartAction != "none" {
				state.Starting = append(state.Starting, name)
			}
		}
	}
	json.NewEncoder(out).Encode(state)
}

func now() State {
	lock.Lock()
	defer lock.Unlock()
	return state
}

func proxy(behind http.Handler) http.HandlerFunc {
	return func(out http.ResponseWriter, request *http.Request) {
		if request.URL.Path == "/test" {
			control(out, request)
			return
		}
		if strings.HasPrefix(request.URL.Path, "/folder/") {
			status, cut := admit(out, request)
			if status != 0 {
				http.Error(out, http.StatusText(status), status)
				return
			}
			if _, isDisk := owners[request.URL.Path]; isDisk {
				time.Sleep(time.Duration(now().Delay * float64(time.Second)))
				out = line{out, cut}
			}
		} else {
			body, _ := io.ReadAll(request.Body)
			request.Body = io.NopCloser(bytes.NewReader(body))
			call := append(method.FindStringSubmatch(string(body)), "", request.URL.Path, "")
			lock.Lock()
			state.Calls = append(state.Calls, call[1])
			lock.Unlock()
			for _, vm := range plan.Vms {
				if vm.Deaf && call[1] == "ShutdownGuest" && call[2] == machines[vm.Name].Self.Value {
					io.WriteString(out, `<Envelope xmlns="http://schemas.xmlsoap.org/soap/envelope/"><Body><ShutdownGuestResponse xmlns="urn:vim25"/></Body></Envelope>`)
					return
				}
			}
		}
		behind.ServeHTTP(out, request)
	}
}

func main() {
	check(json.NewDecoder(os.Stdin).Decode(&plan))
	model := simulator.VPX()
	if plan.Esxi {
		model = simulator.ESX()
	}
	model.Cluster, model.Machine = 0, plan.Others
	check(model.Create())
	defer model.Remove()
	model.Service.Listen = &url.URL{Host: "127.0.0.1:0", User: url.UserPassword(plan.User, plan.Password)}
	model.Service.RegisterEndpoints = true
	server := model.Service.NewServer()
	finder := find.NewFinder(must(govmomi.NewClient(ctx, server.URL, true)).Client)
	center := must(finder.DefaultDatacenter(ctx))
	finder.SetDatacenter(center)
	datastore = simulator.Map.Any("Datastore").(*simulator.Datastore).Info.GetDatastoreInfo().Url
	host := simulator.Map.Any("HostSystem").(*simulator.HostSystem)
	manager := new(AutoStart)
	manager.Self, host.Config.AutoStart = *host.ConfigManager.AutoStartManager, autostart
	simulator.Map.Put(manager)
	for _, vm := range plan.Vms {
		create(finder, must(center.Folders(ctx)).VmFolder, vm)
	}
	behind := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.URL.Host})
	front := httptest.NewUnstartedServer(proxy(behind))
	front.TLS, front.Config.ErrorLog, behind.ErrorLog = new(tls.Config), log.New(io.Discard, "", 0), log.New(io.Discard, "", 0)
	front.StartTLS()
	fmt.Printf("%s %x\n", must(url.Parse(front.URL)).Port(), sha256.Sum256(front.Certificate().Raw))
	io.Copy(io.Discard, os.Stdin)
}
