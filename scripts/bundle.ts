/** Puts the sources and the libraries that they use into a few JavaScript files, each worker's script among them. */
import { copyFileSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build } from "rolldown";
import { bundleWeb } from "./web.ts";

const root = join(import.meta.dirname, "..");

/** Started by name: a file of their own each. */
const WORKERS = [
	"node/jobs/trainingWorker.ts",
	"node/jobs/runs/computing/partyWorker.ts",
	"node/sweeps/trialWorker.ts",
	"node/tuning/tuningWorker.ts",
	"node/budget/summaryWorker.ts",
	"node/budget/tightAccountingWorker.ts",
	"node/compliance/reporting/reportWorker.ts",
	"node/data/streaming/streamWorker.ts",
	"node/privacy/privacyWorker.ts",
	"node/evaluation/forecastWorker.ts",
	"node/trainers/jobWorker.ts",
	"testnet/attacks/attackingNode.ts",
];

/**
 * @param directory where the files go
 * @param onnxRuntime where they import ONNX Runtime from
 */
export async function bundle(directory: string, onnxRuntime = "onnxruntime-node"): Promise<void> {
	const { dependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
		readonly dependencies: Readonly<Record<string, string>>;
	};
	await build({
		cwd: root,
		platform: "node",
		input: {
			index: "node/index.ts",
			althing: "node/cli/main.ts",
			testnet: "testnet/launch.ts",
			...Object.fromEntries(WORKERS.map((path) => [basename(path, ".ts"), path])),
		},
		external: [
			...Object.keys(dependencies).map((name) => new RegExp(`^${name}(/|$)`)),
			// Used where somebody has installed them.
			"@tensorflow/tfjs-node",
			"pg-native",
			"onnxruntime-node",
		],
		output: { dir: directory, format: "esm", paths: { "onnxruntime-node": onnxRuntime } },
	});
	await bundleWeb(join(directory, "dashboard"));
	// The encryption library looks for it beside its own script.
	const compiled = "seal_throws.wasm";
	copyFileSync(join(root, "node_modules/node-seal/dist", compiled), join(directory, compiled));
}
