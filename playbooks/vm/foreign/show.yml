---
# It must not start again by itself, because it has the new VM's addresses.
- name: Shut the old machine down
  ansible.builtin.raw: |
    export LC_ALL=C
    n={{ import_from.name | quote }}
    {% if import_from.kind == 'proxmox' %}
    qm set "$n" --onboot 0 >&2
    qm status "$n" | grep -q stopped || qm shutdown "$n" --timeout {{ import_timeout }} >&2
    # If HA manages the machine there, that has only asked for it.
    for second in $(seq {{ import_timeout }}); do
      qm status "$n" | grep -q stopped && exit 0
      sleep 1
    done
    exit 1
    {% else %}
    virsh autostart --disable "$n" >&2
    for second in $(seq {{ import_timeout }}); do
      case $(virsh domstate "$n") in "shut off"*) exit 0 ;; esac
      [ $((second % 30)) != 1 ] || virsh shutdown "$n" >&2
      sleep 1
    done
    exit 1
    {% endif %}
  delegate_to: import_host
  register: import_stop
  changed_when: true
  failed_when: false

- name: Fail if the old machine is still running
  ansible.builtin.assert:
    that: import_stop.rc == 0
    fail_msg: >-
      {{ import_from.name }} did not shut down within {{ import_timeout }} s: shut it down on {{ import_from.host }}, and run this again.
      {{ import_stop.stderr | default('') | trim }}
    quiet: true
  when: not ansible_check_mode

# The connection is encrypted, and only those who know the key can use it.
- name: Show the disks to the node
  ansible.builtin.raw: |
    set -e
    umask 077
    export LC_ALL=C
    d=/run/cairn-import/{{ import_from.name | quote }}
    mkdir -p "$d"
    [ -s "$d/keys.psk" ] || echo "cairn:$(od -An -vtx1 -N32 /dev/urandom | tr -d ' \n')" > "$d/keys.psk"
    cut -d: -f2 "$d/keys.psk"
    {% for disk in import_machine.disks %}
    p={{ disk.place | quote }} n={{ disk.name | quote }}
    if ! kill -0 "$(cat "$d/$n.pid" 2>/dev/null)" 2>/dev/null; then
      case $p in /dev/zvol/*) ;; /dev/*) lvchange -ay "$p" >/dev/null 2>&1 || : ;; esac
      for port in $(seq 10809 10999); do
        qemu-nbd --fork --persistent --read-only --shared=0 --port="$port" --export-name="$n" --format={{ disk.format }} --pid-file="$d/$n.pid" \
          --object "tls-creds-psk,id=key,endpoint=server,dir=$d" --tls-creds=key "$p" 2>"$d/error" && break
      done
      [ -s "$d/$n.pid" ] || { cat "$d/error" >&2; exit 1; }
      echo "$port" > "$d/$n.port"
    fi
    cat "$d/$n.port"
    {% endfor %}
  delegate_to: import_host
  register: import_show
  changed_when: true
  no_log: true

- name: Record how to reach the disks
  ansible.builtin.set_fact:
    import_shown: "{{ import_show.stdout_lines | map('trim') | list }}"
  no_log: true
  when: not ansible_check_mode
