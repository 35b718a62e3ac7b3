import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { BUILT } from "../../../scripts/builtPackage.ts";

/** Returns what a program prints that imports the package, as if on a version of Node.js. */
function importOn(version: string, node = process.execPath): string {
	const script = `Object.defineProperty(process.versions, "node", { value: "${version}" });
		import("althing").then(({ startDaemon }) => typeof startDaemon, ({ message }) => message).then(console.log)`;
	return spawnSync(node, ["-e", script], { cwd: BUILT, encoding: "utf8" }).stdout;
}

test("the package loads on Node.js 24.7", () => {
	expect(importOn("24.7.0")).toBe("function\n");
});

test("an older Node.js is told which version it needs", () => {
	// npm runs on the system's Node.js, which may really lack the newer functions.
	expect(importOn("24.6.0", process.env.npm_node_execpath)).toContain(
		"needs Node.js 24.7 or newer, but this is 24.6.0",
	);
});
