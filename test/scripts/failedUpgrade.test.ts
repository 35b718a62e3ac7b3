/** The watcher that the `.rpm` leaves behind, against stand-ins for systemd and rpm. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

const HOOKS = join(import.meta.dirname, "../../scripts/distribution/linux/hooks.sh");

it.each([
	{ isFinished: true, isIntact: true, starts: 1, message: /^$/ },
	{ isFinished: false, isIntact: true, starts: 1, message: /failed. The earlier version is running again/ },
	{ isFinished: false, isIntact: false, starts: 0, message: /failed. The node is stopped. Repeat/ },
])(
	"after rpm ends (finished: $isFinished, files intact: $isIntact)",
	({ isFinished, isIntact, ...expected }) => {
		const cwd = mkdtempSync(join(tmpdir(), "althing-upgrade-"));
		onTestFinished(() => rmSync(cwd, { recursive: true }));
		const programs = {
			systemctl: 'echo "$@" >>calls',
			"systemd-run": 'while [ "$1" != /bin/sh ]; do shift; done; echo "$@" >watcher',
			rpm: String(isIntact),
			wall: "cat >terminals",
		};
		for (const [name, text] of Object.entries(programs))
			writeFileSync(join(cwd, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
		const env = { PATH: `${cwd}:${process.env.PATH}`, HOME: cwd, HOOKS };
		const run = (script: string) =>
			execFileSync("sh", ["-c", script], { cwd, env, encoding: "utf8", stdio: "pipe" });
		const read = (name: string) => (existsSync(join(cwd, name)) ? readFileSync(join(cwd, name), "utf8") : "");

		// This shell stands for rpm.
		run(`. "$HOOKS"; STOPPED_UNITS=stopped; stop_for_upgrade althing.service; watch_upgrade $$
		if ${isFinished}; then start_stopped_units; fi`);
		const journal = run("sh watcher");

		expect(journal).toMatch(expected.message);
		expect(read("terminals")).toBe(journal);
		expect(read("calls").match(/^start althing.service$/gm) ?? []).toHaveLength(expected.starts);
		expect(read("stopped")).toBe(isIntact ? "" : "althing.service\n");
	},
);
