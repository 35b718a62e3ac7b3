/** The learning tasks of the robustness experiments: non-IID partitions and a test set. */
import { fileURLToPath } from "node:url";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { catalog } from "../../src/data/catalog.ts";
import { type Dataset, gather } from "../../src/data/dataset.ts";
import { prepare } from "../../src/data/schema.ts";
import { dirichletPartitionForTestnets, seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { type Model, multilayerPerceptron } from "../../src/learning/model.ts";
import { SparsePerceptron } from "./sparsePerceptron.ts";

export interface Task {
	readonly set: "digits-8x8" | "mnist10k";
	readonly sites: number;
	readonly attackers: number;
	/**
	 * A number splits each label among all participants by Dirichlet(concentration). "sorted" sorts the records
	 * by label and cuts them into one run per honest participant, and gives the attackers copies of records of
	 * every label.
	 */
	readonly split: number | "sorted";
	/**
	 * Whether images are reduced by 2 x 2 average pooling. This layer has no parameters, so it is computed
	 * once.
	 */
	readonly pooled: boolean;
	readonly hidden: number;
	readonly rounds: number;
	/** The round in which the attack starts. The attackers follow the protocol until then. */
	readonly attackFrom: number;
	/**
	 * The number of records in a participant's gradient, per round or per local step. Infinity means all of its
	 * records.
	 */
	readonly batch: number;
	/**
	 * If set, a round runs this many epochs with step size `learningRate` and sends the sum of the steps.
	 * Otherwise a round is one gradient.
	 */
	readonly localEpochs?: number;
	readonly learningRate: number;
	/** Whether the step size is constant or decays linearly to zero. */
	readonly steps: "constant" | "falling";
	readonly clientMomentum: number;
	/**
	 * Whether momentum is divided by the sum of its weights, as in jobs, so that it has full length from the
	 * first round.
	 */
	readonly correctedMomentum?: boolean;
}

export const DIGITS: Task = {
	set: "digits-8x8",
	sites: 25,
	attackers: 5,
	split: 0.3,
	pooled: false,
	hidden: 32,
	rounds: 150,
	attackFrom: 0,
	batch: 32,
	learningRate: 0.5,
	steps: "constant",
	clientMomentum: 0.9,
};

/**
 * Rounds as in jobs without differential privacy, with the momentum of a job with default robustness
 * settings.
 */
export const DIGITS_GRADIENTS: Task = {
	...DIGITS,
	batch: Number.POSITIVE_INFINITY,
	correctedMomentum: true,
};
export const DIGITS_EPOCHS: Task = {
	...DIGITS,
	rounds: 60,
	localEpochs: 2,
	learningRate: 0.2,
	clientMomentum: 0,
};

export const MNIST: Task = {
	...DIGITS,
	set: "mnist10k",
	split: "sorted",
	pooled: true,
	hidden: 64,
	rounds: 600,
	learningRate: 3,
	steps: "falling",
};

export interface Dealt {
	readonly model: Model;
	/** The participants' datasets, with the attackers first. */
	readonly sites: readonly Dataset[];
	readonly test: Dataset;
	/** A few records that all participants trust. */
	readonly root: Dataset;
}

const DATA_FOLDER = fileURLToPath(new URL("../../data", import.meta.url));
const SETS = new Map<string, Dataset>();
for (const set of ["digits-8x8", "mnist10k"]) SETS.set(set, await loadCatalogDataset(set, DATA_FOLDER));
const TEST_FRACTION = 0.2;
const MIN_ROWS = 8;
const ROOT_ROWS = 100;
const CLASSES = 10;

/** Splits the records. The seed determines the test set and each participant's part. */
export function deal(task: Task, seed: number): Dealt {
	const images = prepare(SETS.get(task.set)!, catalog.get(task.set)!.description);
	const all = task.pooled ? averagePooled(images) : images;
	const random = seededRandomForTests(1000 + seed);
	const order = shuffled(all.rows, random);
	const kept = Math.round(TEST_FRACTION * all.rows);
	const training = gather(all, order.slice(kept));
	const parts =
		task.split === "sorted"
			? sortedParts(training.labels, task, random)
			: dirichletPartitionForTestnets({
					labels: training.labels,
					sites: task.sites,
					concentration: task.split,
					leastRows: MIN_ROWS,
					seed,
				});
	return {
		model: multilayerPerceptron(all.columns.length, [task.hidden], CLASSES, "relu", "multiclass"),
		sites: parts.map((rows) => gather(training, rows)),
		test: gather(all, order.slice(0, kept)),
		root: gather(all, order.slice(-ROOT_ROWS)),
	};
}

/** Creates the perceptron that computes a task's model. */
export function perceptronOf({ hidden }: Task, { inputs }: Model): SparsePerceptron {
	return new SparsePerceptron(inputs, hidden, CLASSES);
}

/** Downsamples square, row-major images of even width to half their width. */
function averagePooled({ features, columns, ...rest }: Dataset): Dataset {
	const width = Math.sqrt(columns.length);
	const half = width / 2;
	const pooled = new Float32Array(features.length / 4);
	for (let place = 0; place < pooled.length; place++) {
		const column = place % half;
		const line = (place - column) / half;
		const corner = 2 * line * width + 2 * column;
		const at = (offset: number) => features[corner + offset]!;
		pooled[place] = (at(0) + at(1) + at(width) + at(width + 1)) / 4;
	}
	return { ...rest, features: pooled, columns: columns.slice(0, half * half) };
}

/** Splits as in Karimireddy et al. 2022. Records held only by attackers would be missing under any rule. */
function sortedParts(labels: Float32Array, { sites, attackers }: Task, random: () => number): Int32Array[] {
	const rows = Int32Array.from(labels.keys()).sort((a, b) => labels[a]! - labels[b]! || a - b);
	const honest = sites - attackers;
	const edge = (place: number) => Math.round((rows.length * place) / honest);
	const copies = Array.from({ length: attackers }, () =>
		shuffled(rows.length, random).slice(0, Math.round(rows.length / honest)),
	);
	const runs = Array.from(shuffled(honest, random), (place) => rows.slice(edge(place), edge(place + 1)));
	return [...copies, ...runs];
}

function shuffled(count: number, random: () => number): Int32Array {
	const order = Int32Array.from({ length: count }, (_, i) => i);
	for (let i = count - 1; i > 0; i--) {
		const j = Math.floor(random() * (i + 1));
		[order[i], order[j]] = [order[j]!, order[i]!];
	}
	return order;
}
