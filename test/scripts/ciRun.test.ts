import { spawnSync } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { describe, expect, it } from "vitest";
import { temporaryFolder } from "./temporaryFolder.ts";

const COMMANDS = [
	"install",
	"lint",
	"imports",
	"types",
	"unused",
	"check:python",
	"docs:site",
	"it",
	"test:ci",
];

/** Runs a copy of .ci/run with a mock of npm, which fails only the named command. */
function runCi(failing: string) {
	const root = temporaryFolder();
	cpSync(join(import.meta.dirname, "../../.ci/run"), join(root, ".ci/run"));
	writeFileSync(join(root, ".python-version"), "3\n");
	const npm = `[ "$1" != run ] || shift 2\necho "ran $1"\n[ "$1" != "${failing}" ]`;
	for (const [name, body] of Object.entries({ npm, python3: "true" }))
		writeFileSync(join(root, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });

	const { status, stdout } = spawnSync("bash", [join(root, ".ci/run")], {
		env: { PATH: [root, process.env.PATH].join(delimiter) },
		encoding: "utf8",
	});
	return { status, ran: stdout.match(/(?<=^ran ).*/gm) };
}

describe(".ci/run", { tags: ["extended"] }, () => {
	const ran = [...COMMANDS, "summary"];

	it("passes if every step does", () => expect(runCi("nothing")).toEqual({ status: 0, ran }));

	it.each(ran)("goes on and fails if %s does", (name) => expect(runCi(name)).toEqual({ status: 1, ran }));
});
