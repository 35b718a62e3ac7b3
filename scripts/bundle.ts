/** Puts the sources and the libraries that they use into a few JavaScript files, each worker's script among them. */
import { copyFileSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { build, type Plugin } from "rolldown";
import { cachedScripts, START_CHUNK } from "./cachedScripts.ts";
import { bundleWeb } from "./web.ts";

const root = join(import.meta.dirname, "..");

/** Started by name: a file of their own each. */
const WORKERS = [
	"node/jobs/runs/mpc/partyWorker.ts",
	"node/analysis/sweeps/trialWorker.ts",
	"node/analysis/tuning/tuningWorker.ts",
	"node/budget/summaryWorker.ts",
	"node/compliance/reporting/reportWorker.ts",
	"node/analysis/privacy/privacyWorker.ts",
	"node/analysis/evaluation/forecastWorker.ts",
	"node/trainers/jobWorker.ts",
];

const named = (...paths: string[]) => Object.fromEntries(paths.map((path) => [basename(path, ".ts"), path]));

/**
 * Entries that are bundled together. What every node starts is bundled by itself: it then loads a few files with only
 * the code that it can reach, in place of a hundred that it shares with other entries.
 */
const BUNDLES: Readonly<Record<string, Record<string, string>>> = {
	shared: named("crypto/error.ts", "node/lifecycle/compiledCode.ts"),
	daemon: named("node/daemon/daemon.ts"),
	cli: { althing: "node/cli/main.ts" },
	testnet: { testnet: "testnet/launch.ts" },
	// The attacker replaces a method of the worker's trainer.
	training: named("node/jobs/tasks/trainingWorker.ts", "testnet/attacks/attackingNode.ts"),
	stream: named("node/data/streaming/streamWorker.ts"),
	accounting: named("node/budget/tightAccountingWorker.ts"),
	library: { index: "node/index.ts", ...named(...WORKERS) },
};

/**
 * Importing a module of Node reads all its exports, those that are loaded on demand too: `node:http` then loads the
 * whole of `fetch`, for 50 ms. These are required instead.
 */
const requiredBuiltins: Plugin = {
	name: "required-builtins",
	resolveId: {
		filter: { id: /^(node:)?(http|process|util)$/ },
		handler: (id) => `builtin:${id.replace("node:", "")}`,
	},
	load: {
		filter: { id: /^builtin:/ },
		handler: (id) => `module.exports = process.getBuiltinModule("${id.replace("builtin:", "")}");`,
	},
};

/**
 * Two libraries have 400 kB of data in their source: a list of numbers, and WebAssembly in base64. V8 would keep that
 * twice more, as source and as a constant, so it is read from a file of its own.
 */
const dataInFiles: Plugin = {
	name: "data-in-files",
	transform: {
		filter: { id: /(generated-prefix-list\.js|libsodium-sumo\.mjs)$/ },
		handler(code, id) {
			const [data] = /\[[\d\s,]{100000,}\]|"AGFzbQ[\w+/=]{100000,}"/.exec(code) ?? [];
			if (data === undefined) return this.error("Its data is not where it was: see scripts/bundle.ts.");
			const fileName = basename(id).replace(/\.m?js$/, ".json");
			this.emitFile({ type: "asset", fileName, source: JSON.stringify(JSON.parse(data)) });
			const text = `process.getBuiltinModule("fs").readFileSync(import.meta.dirname + "/${fileName}", "utf8")`;
			return { code: code.replace(data, `JSON.parse(${text})`), map: null };
		},
	},
};

/** The bundles of one thread have one class of errors, one list of compiled scripts, and one daemon. */
const BUILT_ONCE = Object.values({ ...BUNDLES.shared, ...BUNDLES.daemon }).map((path) => join(root, path));

const builtOnce: Plugin = {
	name: "built-once",
	resolveId: {
		filter: { id: /\/(error|compiledCode|daemon)\.ts$/ },
		handler(id, importer) {
			if (importer === undefined || !BUILT_ONCE.includes(join(dirname(importer), id))) return null;
			return { id: `./${basename(id, ".ts")}.js`, external: true };
		},
	},
};

/** Modules that do nothing but define their exports, and are left out where none is used: ours, and some libraries. */
const ONLY_DEFINING = [/\.ts$/, /node_modules.(yaml|libsodium[\w-]*|protobufjs.light\.js)\b/];

/**
 * @param directory where the files go
 * @param onnxRuntime where they import ONNX Runtime from
 */
export async function bundle(directory: string, onnxRuntime = "onnxruntime-node"): Promise<void> {
	const { dependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
		readonly dependencies: Readonly<Record<string, string>>;
	};
	for (const [name, input] of Object.entries(BUNDLES))
		await build({
			cwd: root,
			platform: "node",
			input,
			// What one bundle loads on demand, another needs from the start.
			checks: { ineffectiveDynamicImport: false, pluginTimings: false },
			preserveEntrySignatures: name === "library" ? "exports-only" : "allow-extension",
			plugins: [requiredBuiltins, dataInFiles, builtOnce, cachedScripts],
			treeshake: {
				moduleSideEffects: ONLY_DEFINING.map((test) => ({ test, sideEffects: false })),
			},
			external: [
				...Object.keys(dependencies).map((name) => new RegExp(`^${name}(/|$)`)),
				// Used where somebody has installed them.
				"@tensorflow/tfjs-node",
				"pg-native",
				"onnxruntime-node",
			],
			output: {
				dir: directory,
				format: "esm",
				paths: { "onnxruntime-node": onnxRuntime },
				chunkFileNames: `${name}.[name]-[hash].js`,
				codeSplitting: name === "library" ||
					name === "shared" || {
						groups: [
							{
								name: START_CHUNK,
								tags: ["$initial"],
								test: (id) => !/testnet.attacks.attackingNode|Worker\.ts$/.test(id),
							},
						],
					},
				// V8 keeps every source in memory, at two bytes a character unless all of it is Latin-1.
				charset: "ascii",
				comments: { legal: true, annotation: false, jsdoc: false },
			},
		});
	await bundleWeb(join(directory, "dashboard"));
	// The encryption library looks for it beside its own script.
	const compiled = "seal_throws.wasm";
	copyFileSync(join(root, "node_modules/node-seal/dist", compiled), join(directory, compiled));
}
