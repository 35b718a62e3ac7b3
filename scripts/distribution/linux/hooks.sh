#!/bin/sh
# The functions of the package's maintainer scripts. Each script is this file, followed by the calls in deb.ts or rpm.ts.
# None of them deletes keys, a passphrase, data or a user.
set -e

RUNTIME=/usr/lib/althing/runtime/node
MANUAL=/usr/share/doc/althing/manual/how-to/install.md
LOCAL_UNITS=/etc/systemd/system
UNITS="althing.service althing-relay.service"
# The units that were stopped for an upgrade, one on each line. The list survives an upgrade that fails and is repeated.
STOPPED_UNITS=/run/althing-upgrade
OWN_COMMAND='/usr/bin/althing|/usr/lib/althing/'
MIN_SYSTEMD=247
# How long a started node is given to refuse its configuration, keys or store.
STARTUP_SECONDS=5

report() {
	printf '%s\n' "$@" >&2
}

is_systemd_running() {
	[ -d /run/systemd/system ]
}

# Whether a file has exactly the settings of a unit of 0.4.0, whose manual had operators copy it to /etc.
is_released_unit() {
	[ -f "$1" ] || return 1
	case $(grep '^[^#]' "$1" | sha256sum) in
	468edc20c53a977caabc376a04316eebafa6d1293b1c357da5bfbbf10f9c8819*) ;;
	d3140a44420e8f0c38216a0af7fc6df975f5f7c443587b402df2ac99f13410cc*) ;;
	*) return 1 ;;
	esac
}

starts_other_installation() {
	[ -f "$1" ] && grep -q '^[[:space:]]*ExecStart=.' "$1" && ! grep '^[^#;]' "$1" | grep -qE "$OWN_COMMAND"
}

# A file in /etc overrides the package's unit, so the service would keep running the earlier version.
refuse_changed_units() {
	for unit in $UNITS; do
		for file in "$LOCAL_UNITS/$unit" "$LOCAL_UNITS/$unit".d/*.conf; do
			if is_released_unit "$file" || ! starts_other_installation "$file"; then continue; fi
			report "Althing was not installed, and nothing has changed." \
				"$file starts another installation of Althing, and would override this package's unit." \
				"It is not an unchanged unit of 0.4.0, so it may have settings that you need. Run:" \
				"  sudo systemctl disable --now $unit" \
				"  sudo mv $file $file.before-package" \
				"Then install the package again, and run:" \
				"  sudo systemctl edit $unit    # only to add your own settings, without ExecStart" \
				"  sudo systemctl enable --now $unit"
			exit 1
		done
	done
}

# A node loads parts of its code on demand, so none may run while the files are replaced. Only a unit can be started again.
refuse_nodes_without_unit() {
	for process in /proc/[0-9]*; do
		# shellcheck disable=SC3013 # dash and Bash both have -ef.
		[ "$process/exe" -ef "$RUNTIME" ] || continue
		grep -sqzxE 'start|relay|train|--start' "$process/cmdline" || continue
		if grep -sqE '/system\.slice/(.*/)?althing[^/]*\.service' "$process/cgroup"; then continue; fi
		report "Althing was not upgraded, and nothing has changed." \
			"Process ${process#/proc/} runs a node, a relay or a training outside the althing services, and would load parts of both versions." \
			"Stop it or let it finish, and then upgrade again."
		exit 1
	done
}

# Also lists an operator's further units, such as althing-test.service, and those that are about to restart.
list_running_units() {
	is_systemd_running || return 0
	systemctl list-units --plain --no-legend --full --state=active,activating,reloading 'althing*.service' |
		while read -r unit _; do
			if systemctl show --property=ExecStart "$unit" | grep -qE "$OWN_COMMAND"; then echo "$unit"; fi
		done
}

stop_for_upgrade() {
	report "Stopping $1 for the upgrade. It is started again afterward. If the upgrade fails and leaves it stopped, repeat the upgrade."
	echo "$1" >>"$STOPPED_UNITS"
	systemctl stop "$1"
}

create_user() {
	getent group althing >/dev/null || groupadd --system althing
	getent passwd althing >/dev/null || useradd --system --gid althing --home-dir /var/lib/althing --no-create-home \
		--shell /usr/sbin/nologin --comment "Althing node" althing
	[ -e /var/lib/althing ] || install -d -m 0700 -o althing -g althing /var/lib/althing
	[ -e /var/lib/althing-copies ] || install -d -m 0750 -g althing /var/lib/althing-copies
	[ -e /etc/althing ] || install -d -m 0755 /etc/althing
}

# The package's unit takes the place of an unchanged unit of 0.4.0, and is enabled and running if that was.
replace_released_unit() {
	is_released_unit "$LOCAL_UNITS/$1" || return 0
	enablement=$(systemctl is-enabled "$1" || true)
	if is_systemd_running; then
		case $(systemctl is-active "$1") in active | activating) stop_for_upgrade "$1" ;; esac
	fi
	systemctl --quiet disable "$1"
	mv "$LOCAL_UNITS/$1" "$LOCAL_UNITS/$1.before-package"
	if [ "$enablement" = enabled ]; then systemctl --quiet enable "$1"; fi
	report "$1 now runs this package instead of /opt/althing, with the same keys and data." \
		"The earlier unit is kept as $LOCAL_UNITS/$1.before-package. /opt/althing is unchanged."
}

report_next_step() {
	if [ -e /usr/local/bin/althing ]; then
		report "/usr/local/bin/althing hides this package's command, /usr/bin/althing. Remove it, for example with: sudo npm uninstall -g althing"
	fi
	version=$(systemctl --version 2>/dev/null | grep -oE '^systemd [0-9]+' || true)
	if [ -n "$version" ] && [ "${version#systemd }" -lt "$MIN_SYSTEMD" ]; then
		report "The althing command works here, but its service needs systemd $MIN_SYSTEMD or newer, and this is $version. See $MANUAL."
	elif [ ! -e /var/lib/althing/keystore ]; then
		report "Althing is installed. To create and start a node, run: sudo althing setup"
	elif [ "$(systemctl is-enabled althing.service 2>/dev/null)" = disabled ]; then
		report "/var/lib/althing has a node, but its service is disabled. To enable and start it, run: sudo systemctl enable --now althing"
	fi
}

reload_units() {
	if is_systemd_running; then systemctl daemon-reload; fi
}

before_install() {
	refuse_changed_units
}

before_upgrade() {
	refuse_nodes_without_unit
	for unit in $(list_running_units); do stop_for_upgrade "$unit"; done
}

# After a failed upgrade, rpm runs no further script. A transient unit therefore waits for rpm, whose process id is $1,
# and starts the stopped units if all files still belong to one version.
watch_upgrade() {
	[ -f "$STOPPED_UNITS" ] || return 0
	cat >"$STOPPED_UNITS.sh" <<'END'
while kill -0 "$1" 2>/dev/null; do sleep 1; done
[ -f "$2" ] || exit 0
if rpm --verify --nodeps --noscripts althing && systemctl start $(cat "$2"); then
	rm "$2"
	outcome="The earlier version is running again."
else
	outcome="The node is stopped. Repeat the upgrade, which starts it again."
fi
echo "The upgrade of Althing has failed. $outcome"
echo "The upgrade of Althing has failed. $outcome" | wall || true
END
	# Debian's rpm keeps its database in the home folder.
	systemd-run --quiet --collect --property=SyslogIdentifier=althing-upgrade --setenv="HOME=$HOME" \
		/bin/sh "$STOPPED_UNITS.sh" "$1" "$STOPPED_UNITS" ||
		report "If this upgrade fails, the node stays stopped until you repeat it."
}

# rpm gives up if this script fails, which may be after it has stopped a unit.
before_rpm_upgrade() {
	trap 'watch_upgrade "$PPID"' EXIT
	before_upgrade
}

# dpkg calls this once all files belong to one version, so the units are started even if a step fails.
# After a failed upgrade, it restores the earlier files and calls their script with abort-upgrade.
after_deb_unpacking() {
	trap start_stopped_units EXIT
	if [ "$1" = configure ]; then configure; fi
}

configure() {
	create_user
	for unit in $UNITS; do replace_released_unit "$unit"; done
	reload_units
	report_next_step
}

# A node that does not start is reported, but must not leave the package half configured.
start_stopped_units() {
	[ -f "$STOPPED_UNITS" ] || return 0
	while read -r unit; do
		report "Starting $unit."
		# Otherwise, earlier starts count towards the unit's StartLimitBurst.
		systemctl reset-failed "$unit" 2>/dev/null || true
		# systemd reports success as soon as the process exists.
		if systemctl start "$unit" && sleep "$STARTUP_SECONDS" && systemctl --quiet is-active "$unit"; then continue; fi
		report "$unit did not start. See: journalctl -u $unit"
	done <"$STOPPED_UNITS"
	rm "$STOPPED_UNITS"
}

before_removal() {
	for unit in $(list_running_units); do systemctl stop "$unit"; done
	rm -f "$STOPPED_UNITS"
	command -v systemctl >/dev/null || return 0
	for unit in $UNITS; do
		# A masked unit cannot be disabled.
		starts_other_installation "$LOCAL_UNITS/$unit" || systemctl --quiet disable "$unit" || true
	done
}

after_removal() {
	reload_units
	report "Althing's keys and data (/var/lib/althing), passphrase (/etc/althing) and user were kept."
	if grep -rqs . /var/lib/althing-copies; then
		report "/var/lib/althing-copies was kept too. It has unencrypted copies of data files."
	fi
}
