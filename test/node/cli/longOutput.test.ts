/** What commands that print many rows rely on. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { PassThrough } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { createOutput } from "#node/cli/common/output.ts";

const SCRATCH_FOLDER = new URL("../../../node/cli/common/scratchFolder.ts", import.meta.url);

test.each([
	["a closed pipe", "process.exit(0)", null],
	["Ctrl-C", "process.kill(process.pid, 'SIGINT')", "SIGINT"],
])("the scratch folder is removed when %s ends the command", (_, end, expected) => {
	const script = `import { writeSync } from "node:fs";
import { withScratchFolder } from "${SCRATCH_FOLDER}";
await withScratchFolder((folder) => new Promise((resolve) => { writeSync(1, folder); setTimeout(resolve, 20000); ${end}; }));`;
	const { stdout, signal } = spawnSync(process.execPath, ["--input-type=module", "-e", script], {
		encoding: "utf8",
	});
	expect(stdout).toContain("althing-rows-");
	expect([existsSync(stdout), signal]).toEqual([false, expected]);
});

test("output waits for its reader", async () => {
	const stdout = new PassThrough({ highWaterMark: 4 });
	const written = createOutput(false, { stdout, stderr: stdout }).write("more than the buffer holds");
	expect(await Promise.race([written, setImmediate("waiting")])).toBe("waiting");
	stdout.resume();
	await written;
});
