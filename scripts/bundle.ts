/** Bundles the sources and their libraries into JavaScript files in one folder, with an entry for each worker script. */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build } from "rolldown";
import { mergeSmallChunks } from "./package/chunks.ts";
import { COMPILED_FILES } from "./package/compiled.ts";
import { bundledSources, type Contents, copyFiles } from "./package/contents.ts";
import { bundleWeb } from "./web.ts";

const root = join(import.meta.dirname, "..");

/** Scripts that are started by file name (see node/workers/builtScript.ts), so each needs an entry of that name. */
const SCRIPTS = [
	"node/analysis/evaluation/forecastWorker.ts",
	"node/analysis/privacy/privacyWorker.ts",
	"node/analysis/sweeps/trialWorker.ts",
	"node/analysis/tuning/tuningWorker.ts",
	"node/analysis/uploads/rowsWorker.ts",
	"node/analysis/uploads/sizeWorker.ts",
	"node/budget/audits/replayWorker.ts",
	"node/budget/summaryWorker.ts",
	"node/budget/tightAccountingWorker.ts",
	"node/compliance/reporting/reportWorker.ts",
	"node/data/files/statistics/conversionWorker.ts",
	"node/data/streaming/streamWorker.ts",
	"node/jobs/reporting/typesettingWorker.ts",
	"node/jobs/runs/mpc/partyWorker.ts",
	"node/jobs/tasks/sampleWorker.ts",
	"node/jobs/tasks/trainingWorker.ts",
	"node/trainers/jobWorker.ts",
	"node/training/fileWorker.ts",
	"node/training/runs/jointWorker.ts",
	"testnet/attacks/attackingNode.ts",
];

/** The modules whose loading a user waits for most often. */
const AWAITED = [
	"node/cli/main.ts",
	"node/daemon/daemon.ts",
	"node/data/streaming/streamWorker.ts",
	"node/jobs/tasks/trainingWorker.ts",
	"node/training/fileWorker.ts",
	"testnet/launch.ts",
];

const nameScripts = (paths: readonly string[]) =>
	Object.fromEntries(paths.map((path) => [basename(path, ".ts"), path]));

const resolveAll = (paths: readonly string[]) => paths.map((path) => join(root, path));

const ENTRIES = {
	althing: "node/cli/main.ts",
	index: "node/index.ts",
	testnet: "testnet/launch.ts",
	...nameScripts(SCRIPTS),
};

/** Modules that only define their exports and can be dropped if none is used: ours, and some libraries. */
const WITHOUT_SIDE_EFFECTS = [/\.ts$/, /node_modules.(yaml|libsodium[\w-]*|protobufjs.light\.js)\b/];

/**
 * AWS's profile provider loads these on demand. They read keys from the environment or bypass the node's proxy, and
 * node/data/sources/s3/providers.ts refuses the profiles that need them.
 */
const UNUSED_AWS_PROVIDERS =
	/^@(?:aws-sdk|smithy)\/(?:credential-provider-(?:env|login|sso)$|nested-clients)/;

/** Files that the bundle reads from its own folder at run time. */
const ASSETS = [
	"@jsquash/jpeg/codec/dec/mozjpeg_dec.wasm",
	"chardetng-wasm/dist/chardetng_wasm_bg.wasm",
	"dcmjs-codecs/build/dcmjs-codecs.min.js",
	"dcmjs-codecs/build/dcmjs-native-codecs.wasm",
	"dejavu-fonts-ttf/ttf/DejaVuSansCondensed.ttf",
	"dejavu-fonts-ttf/ttf/DejaVuSansCondensed-Bold.ttf",
	"node-seal/dist/seal_throws.wasm",
];
const OWN_ASSETS = ["node/data/cluster/rayDriver.py", ...COMPILED_FILES, "node/encoders/predict.py"];

/**
 * Writes the bundle and the dashboard's files.
 * @param directory the output folder
 * @param onnxRuntime the specifier from which the bundle imports ONNX Runtime
 */
export async function bundle(directory: string, onnxRuntime = "onnxruntime-node"): Promise<Contents> {
	const [built, dashboard] = await Promise.all([
		bundleEntries(directory, onnxRuntime),
		bundleWeb(join(directory, "dashboard")),
	]);
	const sources = [...bundledSources(built), ...dashboard];
	const copies = [...ASSETS.map((path) => join("node_modules", path)), ...OWN_ASSETS].map((path) => ({
		from: join(root, path),
		to: join(directory, basename(path)),
	}));
	return { sources: [...new Set(sources)], copies: copyFiles(copies) };
}

function bundleEntries(directory: string, onnxRuntime: string) {
	const { dependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
		readonly dependencies: Readonly<Record<string, string>>;
	};
	return build({
		cwd: root,
		platform: "node",
		input: ENTRIES,
		preserveEntrySignatures: "allow-extension",
		// One entry may load on demand a module that another imports statically.
		checks: { ineffectiveDynamicImport: false },
		transform: {
			// Some libraries find their files through this CommonJS variable.
			define: { __dirname: "import.meta.dirname" },
			// An old Node.js could not parse `using`, and would fail before the package can say which version it needs.
			target: "es2025",
		},
		treeshake: {
			moduleSideEffects: WITHOUT_SIDE_EFFECTS.map((test) => ({ test, sideEffects: false })),
		},
		external: [
			...Object.keys(dependencies).map((name) => new RegExp(`^${name}(/|$)`)),
			// Optional: used only if the user has installed them.
			"pg-native",
			"onnxruntime-node",
			UNUSED_AWS_PROVIDERS,
		],
		output: {
			dir: directory,
			format: "esm",
			codeSplitting: { groups: [mergeSmallChunks(resolveAll(Object.values(ENTRIES)), resolveAll(AWAITED))] },
			paths: { "onnxruntime-node": onnxRuntime },
			// V8 keeps every source in memory, at two bytes per character unless the whole file is Latin-1.
			charset: "ascii",
			comments: { legal: true, annotation: false, jsdoc: false },
		},
	});
}
