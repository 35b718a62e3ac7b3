import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { hasCompilerFault } from "../../../node/lifecycle/compilerFault.ts";
import manifest from "../../../package.json" with { type: "json" };
import { BUILT } from "../../../scripts/builtPackage.ts";

test.each(["24.7.0", "24.21.0", "24.22.3", "25.9.0", "26.0.0", "26.15.0"])("%s has the fault", (version) => {
	expect(hasCompilerFault(version)).toBe(true);
});

test.each(["24.23.0", "24.100.0", "26.15.1", "27.0.0", ...Object.values(manifest.optionalDependencies)])(
	"%s is right",
	(version) => {
		expect(hasCompilerFault(version)).toBe(false);
	},
);

const built = (path: string) => JSON.stringify(pathToFileURL(join(BUILT, path)).href);

/** Runs code as if on a version of Node.js. Returns the hash of V8's flags in the main thread and in a worker. */
function flagsAfter(version: string, code: string): string[] {
	const script = `Object.defineProperty(process.versions, "node", { value: "${version}" });
		const v8 = require("node:v8");
		(async () => {
			${code};
			const report = 'require("node:worker_threads").parentPort.postMessage(require("node:v8").cachedDataVersionTag())';
			new (require("node:worker_threads").Worker)(report, { eval: true })
				.on("message", (tag) => console.log(v8.cachedDataVersionTag(), tag));
		})()`;
	const printed = execFileSync(process.execPath, ["-e", script], { env: {}, encoding: "utf8" });
	return printed.trim().split("\n").at(-1)?.split(" ") ?? [];
}

test.each([
	["the command", `await (await import(${built("bin/start.mjs")})).startCommand("", ["--version"])`],
	[
		"a program that embeds a node",
		`await (await import(${built("dist/index.js")})).startDaemon({ dataDirectory: "/dev/null/none" }).catch(() => {})`,
	],
])("%s switches the optimization off in every thread, if the runtime has the fault", (_, code) => {
	const [off] = flagsAfter("24.24.0", 'v8.setFlagsFromString("--no-maglev-escape-analysis")');
	expect(flagsAfter("24.22.3", code)).toEqual([off, off]);
	expect(flagsAfter("24.23.0", code)).not.toContain(off);
});
