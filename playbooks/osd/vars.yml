---
# Which OSDs are meant: -e osd=3, or -e osd=3,4.
osd_ids: "{{ osd | default([]) | cairn.hci.comma_separated | map('int') }}"
osd_names: "{{ osd_ids | map('regex_replace', '^', 'osd.') | join(', ') }}"
osd_later: "{{ later | default(false) | bool }}"
