import { spawnSync } from "node:child_process";
import manifest from "althing/package.json" with { type: "json" };
import { expect, test } from "vitest";
import { BUILT } from "#scripts/builtPackage.ts";

/** Returns what a program prints that imports the package, as if on a version of Node.js. */
function importOn(version: string): string {
	const script = `Object.defineProperty(process.versions, "node", { value: "${version}" });
		import("althing").then(({ startDaemon }) => typeof startDaemon, ({ message }) => message).then(console.log)`;
	return spawnSync(process.execPath, ["-e", script], { cwd: BUILT, encoding: "utf8" }).stdout;
}

const REQUIRED = manifest.engines.node.replace(">=", "");

test.each([...new Set([REQUIRED, "26.100.0", "27.0.0", ...Object.values(manifest.optionalDependencies)])])(
	"the package loads on Node.js %s",
	(version) => {
		expect(importOn(version)).toBe("function\n");
	},
);

// The last three have a compiler fault that can corrupt results.
test.each(["24.24.0", "25.9.0", "26.0.0", "26.15.0"])(
	"Node.js %s is told which version it needs",
	(version) => {
		expect(importOn(version)).toContain(`needs Node.js ${REQUIRED} or newer, but this is ${version}`);
	},
);
