// Starts one of the package's programs on a recent enough Node.js: the running one, or the one installed with
// the package. This file must parse on old versions too.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { useCompileCache } from "./compileCache.mjs";
import { applyMemoryOptions, missingMemoryOptions } from "./memoryOptions.mjs";
import { isNewEnough, MIN_NODE } from "./nodeVersion.mjs";
import { sizeThreadPool } from "./threadPool.mjs";

const isCheckout = existsSync(new URL("../node/cli/main.ts", import.meta.url));

// The daemon sets this too, but the testnet's baseline and local analyses run ONNX Runtime without a daemon.
process.env.ORT_DISABLE_TELEMETRY = "1";

/**
 * npx does not forward signals, so killing it would leave the node running.
 * @param end called when npx has exited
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

function refuse(message) {
	process.stderr.write(`${message}\n`);
	process.exit(1);
}

function requireSupportedSystem() {
	if (process.platform === "win32")
		refuse(
			"althing does not run on Windows. Install it in WSL 2: https://learn.microsoft.com/windows/wsl/install",
		);
	const binaries = new URL("../dist/vendor/onnxruntime-node/bin/napi-v6/", import.meta.url);
	if (!isCheckout && existsSync(binaries) && !existsSync(new URL(process.platform, binaries)))
		refuse(
			`This package of althing was packed for another operating system than ${process.platform}. On Linux or macOS, run npm pack in a clone on this system.`,
		);
}

function installedNode() {
	try {
		return createRequire(import.meta.url).resolve(`node-${process.platform}-${process.arch}/bin/node`);
	} catch {
		return undefined;
	}
}

/**
 * Runs the CLI. In a checkout, it runs from the sources.
 * @param script URL of the file that was invoked
 * @returns the exit code
 */
export async function startCommand(script, args) {
	requireSupportedSystem();
	await requireNewNode(script);
	applyMemoryOptions(args);
	sizeThreadPool(args);
	useCompileCache(dirname(import.meta.dirname));
	const { main } = await import(isCheckout ? "../node/cli/main.ts" : "../dist/althing.js");
	return main(args, launchTestnet);
}

/** Like {@link startCommand}, for the testnet. */
export async function startTestnet(script, args) {
	requireSupportedSystem();
	await requireNewNode(script);
	return launchTestnet(args);
}

/**
 * In a checkout, rebuilds the package if a source has changed. That is faster than starting five daemons from
 * source.
 */
async function launchTestnet(args, mock) {
	let root = dirname(import.meta.dirname);
	if (isCheckout) {
		const built = await import("../scripts/builtPackage.ts");
		await built.default();
		root = built.BUILT;
	}
	useCompileCache(root);
	const { launch } = await import(pathToFileURL(join(root, "dist/testnet.js")).href);
	return launch(args, mock);
}

/**
 * Returns if this Node.js is recent enough. Otherwise runs the script on the installed one, and exits with
 * its status.
 */
async function requireNewNode(script) {
	if (isNewEnough()) return endWithNpx(() => process.kill(process.pid, "SIGTERM"));
	const node = installedNode();
	if (node === undefined)
		refuse(
			`althing needs Node.js ${MIN_NODE.join(".")} or newer, but this is ${process.versions.node}, and the package has no bundled Node.js for this system. Install a newer Node.js.`,
		);
	const { spawn } = await import("node:child_process");
	const args = process.argv.slice(2);
	const { flags, variables } = missingMemoryOptions(args);
	const env = { ...process.env, ...variables };
	const child = spawn(node, [...flags, fileURLToPath(script), ...args], { stdio: "inherit", env });
	endWithNpx(() => child.kill("SIGTERM"));
	for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
	child.once("error", ({ code }) =>
		refuse(
			`althing cannot start its bundled Node.js, ${node} (${code}). It needs Linux with glibc, and a file system that allows programs to run. Fix that, or install Node.js ${MIN_NODE.join(".")} or newer.`,
		),
	);
	const [code, signal] = await new Promise((resolve) => child.once("exit", (...end) => resolve(end)));
	if (signal !== null) {
		process.removeAllListeners(signal);
		process.kill(process.pid, signal);
	}
	process.exit(code ?? 1);
}
