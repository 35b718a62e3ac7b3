/** The maintainer scripts in an upgrade that fails, against stand-ins for systemd and rpm. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

const HOOKS = join(import.meta.dirname, "../../scripts/distribution/linux/hooks.sh");

/** @param changed shell scripts by the name of the program that they replace */
function createMachine(changed: Record<string, string> = {}) {
	const cwd = mkdtempSync(join(tmpdir(), "althing-upgrade-"));
	onTestFinished(() => rmSync(cwd, { recursive: true }));
	const programs = {
		systemctl: 'echo "$@" >>calls',
		"systemd-run": 'while [ "$1" != /bin/sh ]; do shift; done; echo "$@" >watcher',
		wall: "cat >terminals",
		sleep: "true",
		...changed,
	};
	for (const [name, text] of Object.entries(programs))
		writeFileSync(join(cwd, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
	const env = { PATH: `${cwd}:${process.env.PATH}`, HOME: cwd, HOOKS };
	return {
		run: (script: string) =>
			execFileSync("sh", ["-c", script], { cwd, env, encoding: "utf8", stdio: "pipe" }),
		read: (name: string) => (existsSync(join(cwd, name)) ? readFileSync(join(cwd, name), "utf8") : ""),
	};
}

const STOP = '. "$HOOKS"; STOPPED_UNITS=stopped; stop_for_upgrade althing.service';

it("starts the node although the configuration of the .deb fails, and still fails", () => {
	const { run, read } = createMachine();
	expect(() => run(`${STOP}; configure() { false; }; after_deb_unpacking configure`)).toThrow();
	expect(read("calls")).toMatch(/^start althing.service$/m);
});

it("leaves a watcher if the script of the .rpm fails after it has stopped a unit", () => {
	const { run, read } = createMachine();
	expect(() => run(`${STOP}; before_upgrade() { false; }; before_rpm_upgrade`)).toThrow();
	expect(read("watcher")).toContain("stopped.sh");
});

it.each([true, false])("reports a started node only if it has exited again (active: %s)", (isActive) => {
	const { run } = createMachine({ systemctl: `[ "$2" != is-active ] || ${isActive}` });
	expect(run(`exec 2>&1; ${STOP}; start_stopped_units`).includes("did not start")).toBe(!isActive);
});

it.each([
	{ isFinished: true, isIntact: true, starts: 1, message: /^$/ },
	{ isFinished: false, isIntact: true, starts: 1, message: /failed. The earlier version is running again/ },
	{ isFinished: false, isIntact: false, starts: 0, message: /failed. The node is stopped. Repeat/ },
])(
	"after rpm ends (finished: $isFinished, files intact: $isIntact)",
	({ isFinished, isIntact, ...expected }) => {
		const { run, read } = createMachine({ rpm: String(isIntact) });

		// This shell stands for rpm.
		run(`${STOP}; watch_upgrade $$
		if ${isFinished}; then start_stopped_units; fi`);
		const journal = run("sh watcher");

		expect(journal).toMatch(expected.message);
		expect(read("terminals")).toBe(journal);
		expect(read("calls").match(/^start althing.service$/gm) ?? []).toHaveLength(expected.starts);
		expect(read("stopped")).toBe(isIntact ? "" : "althing.service\n");
	},
);
