/** Measures traffic per round and accuracy for each compression setting. */
import { packedSize } from "../../crypto/masking/ringPacking.ts";
import {
	checkJobSpec,
	type ResolvedJobSpec,
	resolveJobSpec,
} from "../../src/techniques/training/job/jobSpec.ts";
import { planTraining } from "../../src/techniques/training/plan/plan.ts";
import type { Bench, Table } from "../bench.ts";
import { dealToSites, trainTogether } from "./sitesInOneProcess.ts";

const WHO = { participants: 5, corruption: 1, minimumSurvivors: 4 };

interface Task {
	readonly set: string;
	readonly model: object;
	readonly training: object;
	readonly privacy: object;
	readonly aggregation?: object;
	/** The settings that are run in addition to no compression. */
	readonly settings: readonly Setting[];
	/** Whether the run takes minutes rather than seconds. Such runs are not included in "all". */
	readonly large?: boolean;
}

type Setting = readonly [name: string, compression: object];

/** Roughly the number of training records per participant. */
const largestWeight = 290;
const plainSettings: readonly Setting[] = [
	["8 bits", { bits: 8, largestWeight }],
	["4 bits", { bits: 4, largestWeight }],
	["4 bits, not rotated", { bits: 4, largestWeight, rotation: "none" }],
	["2 bits", { bits: 2, largestWeight }],
	["8 bits, random half", { bits: 8, largestWeight, coordinates: "random", share: 0.5 }],
	["8 bits, random quarter", { bits: 8, largestWeight, coordinates: "random", share: 0.25 }],
	[
		"8 bits, random quarter, feedback",
		{ bits: 8, largestWeight, coordinates: "random", share: 0.25, errorFeedback: true },
	],
];

const privateSettings: readonly Setting[] = [
	["rotated", {}],
	["not rotated", { rotation: "none" }],
	["random half", { coordinates: "random", share: 0.5 }],
	["random quarter", { coordinates: "random", share: 0.25 }],
];

const tasks: Readonly<Record<string, Task>> = {
	"digits-8x8": {
		set: "digits-8x8",
		model: { kind: "softmax_regression" },
		training: { algorithm: "fedavg", rounds: 30, localLearningRate: 0.5 },
		privacy: { mechanism: "none" },
		aggregation: { updateNormBound: 3 },
		settings: plainSettings,
	},
	"digits-8x8, epsilon 8": {
		set: "digits-8x8",
		model: { kind: "softmax_regression" },
		training: { rounds: 30, serverLearningRate: 2, momentum: 0.7, expectedBatch: 720 },
		privacy: {
			mechanism: "distributed_gaussian",
			epsilon: 8,
			delta: 1e-6,
			clippingNorm: 2,
			samplingRate: 0.5,
		},
		settings: privateSettings,
	},
	"mnist10k, five million parameters, epsilon 8": {
		set: "mnist10k",
		model: { kind: "multilayer_perceptron", hidden: [2048, 1648], activation: "tanh" },
		training: {
			rounds: 5,
			serverLearningRate: 0.25,
			momentum: 0.5,
			expectedBatch: 1600,
			evaluateEveryRounds: 5,
		},
		privacy: {
			mechanism: "distributed_gaussian",
			epsilon: 8,
			delta: 1e-6,
			clippingNorm: 1,
			samplingRate: 0.2,
		},
		settings: [
			["rotated", {}],
			["random quarter", { coordinates: "random", share: 0.25 }],
			["random twentieth", { coordinates: "random", share: 0.05 }],
		],
		large: true,
	},
};

function specOf(
	{ settings: _, large: __, set, ...task }: Task,
	compression: object | undefined,
): ResolvedJobSpec {
	const spec = {
		name: set,
		technique: "federated_learning",
		data: { set },
		robustness: { mode: "none" },
		...task,
	};
	return resolveJobSpec(checkJobSpec(compression === undefined ? spec : { ...spec, compression }));
}

async function accuracies(task: Task, seeds: number): Promise<Table["rows"]> {
	const rows: Table["rows"][number][] = [];
	let whole = 0;
	for (const [name, compression] of [["none", undefined] as const, ...task.settings]) {
		const spec = specOf(task, compression);
		const { length, encoding } = planTraining(spec, WHO);
		const bytes = packedSize(length, encoding.modulusBits);
		if (compression === undefined) whole = bytes;
		const found: number[] = [];
		for (let seed = 1; seed <= seeds; seed++) {
			const sites = await dealToSites(spec, WHO.participants, seed);
			found.push(100 * (await trainTogether(spec, WHO, sites, seed)).accuracy);
		}
		rows.push({
			compression: name,
			coordinates: length,
			"bits each": encoding.modulusBits,
			"KB up": bytes / 1000,
			"KB up and down": (2 * bytes) / 1000,
			"times fewer": whole / bytes,
			"accuracy %": (found.reduce((sum, one) => sum + one, 0) / seeds).toFixed(1),
			"worst %": Math.min(...found).toFixed(1),
		});
	}
	return rows;
}

export const compression: Bench<{ data: string; seeds: readonly number[] }> = {
	name: "compression",
	summary: "traffic and accuracy for each compression setting",
	options: {
		data: {
			description: "one task, or all but the large ones, which take some minutes each",
			default: "all",
			choices: ["all", ...Object.keys(tasks)],
		},
		seeds: { description: "number of random data partitions", default: [3] },
	},
	libraries: ["onnxruntime-node"],
	notes: [
		"Five participants run in one process. The plaintext sum uses the same integers as secure aggregation. Noise is calibrated for four survivors, one of which may omit its share.",
		"Bytes are for one masked vector. A participant sends one and receives one, the masked sum. With five participants, keys, shares and votes add about 30 KB in each direction, regardless of the model.",
		"Accuracy is measured without noise on all participants' test sets, as the mean and the worst over the data partitions. Differences below one point are within random variation.",
		"Without compression: 32 bits a coordinate without privacy; with it the least ring for the plain encoding.",
	],
	async run({ data, seeds }) {
		const names = data === "all" ? Object.keys(tasks).filter((name) => !tasks[name]!.large) : [data];
		const tables: Table[] = [];
		for (const name of names) tables.push({ title: name, rows: await accuracies(tasks[name]!, seeds[0]!) });
		return tables;
	},
};
