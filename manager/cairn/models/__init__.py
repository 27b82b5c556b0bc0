"""What the API says. Server, client, console and command line share these words.

Sizes are in bytes, rates in bytes per second, shares from 0 to 1, times in UTC. The names of settings are the
inventory's variables.
"""

from __future__ import annotations

from cairn.models import (
    backups,
    changes,
    clusters,
    hardware,
    history,
    images,
    networks,
    people,
    problems,
    runs,
    state,
    wanted,
)

FileEntry = backups.FileEntry
FileList = backups.FileList
FormerVm = backups.FormerVm

Acceptance = changes.Acceptance
Change = changes.Change
ChangeState = changes.ChangeState
Edit = changes.Edit
Effect = changes.Effect
EffectCode = changes.EffectCode
Newcomer = changes.Newcomer
Offer = changes.Offer
Proposal = changes.Proposal
Restart = changes.Restart
Setting = changes.Setting

CLUSTER_NAME = clusters.CLUSTER_NAME
Amount = clusters.Amount
ClusterAddress = clusters.ClusterAddress
ClusterOverview = clusters.ClusterOverview
Introduction = clusters.Introduction
ListedVm = clusters.ListedVm
Move = clusters.Move
MoveOrder = clusters.MoveOrder
MoveStep = clusters.MoveStep
Parting = clusters.Parting
Reach = clusters.Reach
Summary = clusters.Summary
Trust = clusters.Trust

Drive = hardware.Drive
Hardware = hardware.Hardware
Journal = hardware.Journal
JournalLine = hardware.JournalLine
JournalSearch = hardware.JournalSearch
Package = hardware.Package
Port = hardware.Port
Server = hardware.Server
Smart = hardware.Smart
Updates = hardware.Updates

AuditEntry = history.AuditEntry
AuditExport = history.AuditExport
AuditKind = history.AuditKind
AuditResult = history.AuditResult
AuditSearch = history.AuditSearch
Incident = history.Incident
IncidentKind = history.IncidentKind
Shell = history.Shell
Window = history.Window

Download = images.Download
Image = images.Image
ImportChoices = images.ImportChoices
ImportPreview = images.ImportPreview
NewImage = images.NewImage
Upload = images.Upload
UploadState = images.UploadState

Balancer = networks.Balancer
Group = networks.Group
Interface = networks.Interface
Network = networks.Network
NetworkEdit = networks.NetworkEdit
NetworkKind = networks.NetworkKind
NetworkPart = networks.NetworkPart
Networks = networks.Networks

Account = people.Account
AccountEdit = people.AccountEdit
Code = people.Code
Login = people.Login
NewAccount = people.NewAccount
NewFactor = people.NewFactor
NewPassword = people.NewPassword
NewToken = people.NewToken
Program = people.Program
Proof = people.Proof
RecoveryCodes = people.RecoveryCodes
Role = people.Role
Token = people.Token
User = people.User

Allowance = problems.Allowance
Delivery = problems.Delivery
DeliveryCode = problems.DeliveryCode
Level = problems.Level
Problem = problems.Problem
Problems = problems.Problems
Quota = problems.Quota
Receiver = problems.Receiver

UNDER_WAY = runs.UNDER_WAY
Handover = runs.Handover
Order = runs.Order
Power = runs.Power
Question = runs.Question
Run = runs.Run
RunState = runs.RunState
Step = runs.Step
Task = runs.Task
Verb = runs.Verb

Backup = state.Backup
Bmc = state.Bmc
Capacity = state.Capacity
CopyTrouble = state.CopyTrouble
Disk = state.Disk
Link = state.Link
Load = state.Load
Loss = state.Loss
Mirror = state.Mirror
Nic = state.Nic
Node = state.Node
NodeState = state.NodeState
Occupant = state.Occupant
Osd = state.Osd
OtherPool = state.OtherPool
Place = state.Place
Pool = state.Pool
Saved = state.Saved
Snapshot = state.Snapshot
State = state.State
Storage = state.Storage
StoredImage = state.StoredImage
Vm = state.Vm
VmDetails = state.VmDetails
VmState = state.VmState

Difference = wanted.Difference
Fate = wanted.Fate
NetworkWish = wanted.NetworkWish
Outcome = wanted.Outcome
VmWish = wanted.VmWish
Wanted = wanted.Wanted
WantedNetwork = wanted.WantedNetwork
WantedVm = wanted.WantedVm
