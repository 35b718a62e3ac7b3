// Starts a program of the package on a Node that is new enough: this one, or the one that was installed with it. Written
// for any Node, so that an old one does not stumble over the sources.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { useCompileCache } from "./compileCache.mjs";

const LEAST = [24, 7];

const isNewEnough = () => {
	const [major, minor] = process.versions.node.split(".").map(Number);
	return major > LEAST[0] || (major === LEAST[0] && minor >= LEAST[1]);
};

/**
 * npx hands no signal on to the command that it runs, so `kill` would leave a node running without its npx.
 * @param end called when npx is gone
 */
function endWithNpx(end) {
	if (process.env.npm_lifecycle_event !== "npx") return;
	const parent = process.ppid;
	const watch = setInterval(() => {
		if (process.ppid === parent) return;
		clearInterval(watch);
		end();
	}, 250);
	watch.unref();
}

function installedNode() {
	const name = `node-${process.platform === "win32" ? "win" : process.platform}-${process.arch}`;
	try {
		return createRequire(import.meta.url).resolve(
			`${name}/bin/node${process.platform === "win32" ? ".exe" : ""}`,
		);
	} catch {
		return undefined;
	}
}

/**
 * @param script URL of the file that was called
 * @param program its name in `dist/`, and its source for a checkout, relative to bin/
 */
export async function start(script, program) {
	if (isNewEnough()) {
		endWithNpx(() => process.kill(process.pid, "SIGTERM"));
		useCompileCache(dirname(import.meta.dirname));
		const source = new URL(program.source, import.meta.url);
		return import(
			existsSync(source) ? source.href : new URL(`../dist/${program.built}`, import.meta.url).href
		);
	}
	const node = installedNode();
	if (node === undefined) {
		process.stderr.write(
			`althing needs Node.js ${LEAST.join(".")} or newer; this is ${process.versions.node}, and no other one was installed with it for this system. Install a newer Node.js.\n`,
		);
		process.exit(1);
	}
	const { spawn } = await import("node:child_process");
	const child = spawn(node, [new URL(script).pathname, ...process.argv.slice(2)], { stdio: "inherit" });
	endWithNpx(() => child.kill("SIGTERM"));
	for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
	const [code, signal] = await new Promise((resolve) => child.once("exit", (...end) => resolve(end)));
	if (signal !== null) {
		process.removeAllListeners(signal);
		process.kill(process.pid, signal);
	}
	process.exit(code ?? 1);
}
