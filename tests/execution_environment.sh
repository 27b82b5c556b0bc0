#!/bin/bash
# Build the execution environment, and use this clone in it as AWX does. Run it as root, with "make execution-environment".
# It needs no registry and no container engine: mmdebstrap makes the base image, and buildah works in a chroot.
set -eu -o pipefail

work=$(mktemp -d -p /var/tmp)
trap 'rm -rf --one-file-system "$work"' EXIT
chmod 755 "$work"
export BUILDAH_ISOLATION=chroot
buildah=(buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs)

base=$("${buildah[@]}" from scratch)
mmdebstrap --variant=minbase trixie "$work/debian.tar"
"${buildah[@]}" add "$base" "$work/debian.tar" /
# For a proxy between this machine and PyPI.
"${buildah[@]}" copy "$base" /usr/local/share/ca-certificates /usr/local/share/ca-certificates
"${buildah[@]}" commit --rm "$base" localhost/base

ansible-builder create --context "$work/context"
"${buildah[@]}" build --build-arg EE_BASE_IMAGE=localhost/base --tag localhost/cairn-hci "$work/context"

"${buildah[@]}" run --volume "$PWD:/runner/project:ro" "$("${buildah[@]}" from localhost/cairn-hci)" \
  /opt/builder/bin/entrypoint dumb-init sh -exc '
    cd /runner/project
    ansible-runner --version
    ssh -V
    python3 -c "import netaddr"
    ansible-playbook --syntax-check playbooks/site.yml
    ansible-doc cairn.hci.vm | grep plugins/modules/vm.py'
