/** The advice for each way in which bubblewrap fails. `npm run try:package -- --sent-code` meets the real units and containers. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { bubblewrapAdvice, pythonAdvice, type Surroundings } from "#node/trainers/isolation/diagnosis.ts";

const ROOT = join(import.meta.dirname, "../../..");
const FREE: Surroundings = {
	bubblewrap: "bubblewrap 0.8.0\n",
	hasUserNamespaces: true,
	hasAppArmorRule: false,
	hasSeccompFilter: false,
	hasMaskedProc: false,
	startedBy: undefined,
};
const UNIT = { startedBy: "systemd", hasSeccompFilter: true } as const;
const CONTAINER = { startedBy: "container", hasSeccompFilter: true } as const;
const NO_NAMESPACE = "bwrap: No permissions to create new namespace";
const NO_PROC = "bwrap: Can't mount proc on /newroot/proc: Operation not permitted";
const NO_LOOPBACK = "bwrap: loopback: Failed RTM_NEWADDR: Operation not permitted";
const OTHER = "bwrap: Can't find source path /a: No such file or directory";

it.each<[Partial<Surroundings>, string, string | RegExp]>([
	[{ bubblewrap: undefined }, "sh: 1: exec: bwrap: not found", "not installed"],
	[{ bubblewrap: "bubblewrap 0.7.9" }, "bwrap: Unknown option --disable-userns", "too old"],
	[{}, OTHER, "does not start"],
	[{ bubblewrap: "bubblewrap 0.12.0" }, OTHER, "does not start"],
	[{ bubblewrap: "bubblewrap 1.0.0" }, OTHER, "does not start"],
	[{}, "bash: line 1: exec: choom: not found", "a program that starts bubblewrap"],
	[{ ...UNIT, hasUserNamespaces: false }, NO_NAMESPACE, "turned off"],
	[{ hasAppArmorRule: true }, "bwrap: setting up uid map: Permission denied", "AppArmor restricts"],
	[{ ...UNIT, hasAppArmorRule: true }, NO_LOOPBACK, "AppArmor restricts"],
	[{ ...UNIT, hasAppArmorRule: true, hasMaskedProc: true }, NO_NAMESPACE, "systemd unit"],
	[UNIT, "bash: ended with SIGSYS", "systemd unit"],
	[UNIT, OTHER, "does not start"],
	[{ ...CONTAINER, hasMaskedProc: true }, NO_NAMESPACE, /seccomp.*, and masks/],
	[{ ...CONTAINER, hasMaskedProc: true }, NO_PROC, "container masks"],
	[CONTAINER, "bwrap: Failed to make / slave: Permission denied", /AppArmor profile.*needs$/],
])("with %j and %j, names %s", (around, output, obstacle) => {
	expect(pythonAdvice(output)).toBeUndefined();
	const { what, remedy } = bubblewrapAdvice(output, { ...FREE, ...around });
	expect(what).toMatch(obstacle);
	for (const [file] of remedy.matchAll(/(configs|docs)\/[\w/.-]*\w/g))
		expect(existsSync(join(ROOT, file))).toBe(true);
});

it("has a drop-in that turns off only these protections of the unit", () => {
	const settingsOf = (name: string) => readFileSync(join(ROOT, "configs", name), "utf8").match(/^\w+=.*/gm)!;
	const hardened = new Set(settingsOf("althing.service").map((line) => line.split("=")[0]));
	expect(settingsOf("althing-sent-code.conf").filter((line) => hardened.has(line.split("=")[0]))).toEqual([
		"RestrictNamespaces=",
		"RestrictNamespaces=user mnt pid net ipc uts cgroup",
		"SystemCallFilter=mount umount2 pivot_root capset sethostname",
		"RestrictSUIDSGID=no",
		"SystemCallErrorNumber=EPERM",
		"ProtectHostname=no",
		"ProtectKernelLogs=no",
		"ProtectKernelTunables=no",
		"TasksMax=4096",
	]);
});

it("has a seccomp profile that denies what neither the node nor bubblewrap needs", () => {
	const { defaultAction, syscalls } = JSON.parse(
		readFileSync(join(ROOT, "configs/sent-code/seccomp.json"), "utf8"),
	);
	const allowed = syscalls.flatMap(({ names }: { names: string[] }) => names);
	expect(defaultAction).toBe("SCMP_ACT_ERRNO");
	for (const call of ["bpf", "ptrace", "keyctl", "setns", "io_uring_setup", "perf_event_open", "userfaultfd"])
		expect(allowed).not.toContain(call);
});
