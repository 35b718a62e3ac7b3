// Starts a program of the package on a Node that is new enough: this one, or the one that was installed with it. Written
// for any Node, so that an old one does not stumble over the sources.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { useCompileCache } from "./compileCache.mjs";

const LEAST = [24, 7];
const isCheckout = existsSync(new URL("../node/cli/main.ts", import.meta.url));

// As the daemon does: the testnet's baseline and local analyses run ONNX Runtime without one.
process.env.ORT_DISABLE_TELEMETRY = "1";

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
 * Runs a command line, in a checkout from the sources.
 * @param script URL of the file that was called
 * @returns the exit code
 */
export async function startCommand(script, args) {
	await requireNewNode(script);
	useCompileCache(dirname(import.meta.dirname));
	const { main } = await import(isCheckout ? "../node/cli/main.ts" : "../dist/althing.js");
	return main(args, launchTestnet);
}

/** As {@link startCommand}, for the testnet's arguments. */
export async function startTestnet(script, args) {
	await requireNewNode(script);
	return launchTestnet(args);
}

/** In a checkout from a build, which is made again when a source has changed: that takes less than five starts from source. */
async function launchTestnet(args) {
	let root = dirname(import.meta.dirname);
	if (isCheckout) {
		const built = await import("../scripts/builtPackage.ts");
		await built.default();
		root = built.BUILT;
	}
	useCompileCache(root);
	const { launch } = await import(pathToFileURL(join(root, "dist/testnet.js")).href);
	return launch(args);
}

/** Returns on a Node that is new enough; any other runs the script on the installed one, and ends with it. */
async function requireNewNode(script) {
	if (isNewEnough()) return endWithNpx(() => process.kill(process.pid, "SIGTERM"));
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
