/** `althing train`: from a file to a private model and what it cost, on this organization's records alone. */
import { basename, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { AlthingError } from "../../../crypto/error.ts";
import type { TreeJob } from "../../../src/trees/job/treeJob.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { DatasetDetail, JsonObject, ModelFormat } from "../../rpc/services.ts";
import { addDataset, namedDescription } from "../addDataset.ts";
import { exportModel, type WrittenFile } from "../modelExport.ts";
import type { Session } from "../session.ts";
import { measured, provisional } from "./measuredDescription.ts";

export interface TrainOptions {
	/** Column that the model learns to tell. */
	readonly label: string;
	/** Of everything together. */
	readonly epsilon: number;
	readonly delta: number;
	/** A catalog name or a YAML file; without it the file's own owner is spared that. */
	readonly description?: string | undefined;
	/** Units of a hidden layer; a linear model without it. */
	readonly hidden?: number | undefined;
	/** A model for tables instead. */
	readonly model?: TreeJob["model"]["kind"] | undefined;
	readonly format: ModelFormat;
	readonly output: string;
	readonly force: boolean;
}

export interface Trained {
	readonly job: string;
	readonly dataset: string;
	readonly files: readonly WrittenFile[];
	/** Each part of the promise by what it was for; the ledger's own figure is below their sum. */
	readonly epsilon: { readonly description: number; readonly size: number; readonly training: number };
	readonly delta: number;
	/** What all that was ever asked of these records has cost, and may cost. */
	readonly budget: { readonly spent: number; readonly limit: number };
	/** On records that were held out, with noise. */
	readonly accuracy?: number | undefined;
	readonly meanError?: number | undefined;
}

/** Parts of epsilon and delta that are not for the training itself. */
const DESCRIPTION_SHARE = 0.1;
const SIZE_SHARE = 0.02;
const POLL_MS = 250;
/** In which columns show what they are. */
const MOST_ROWS = 1_000_000;
/** As nodes deal them. */
const TRAINING_SHARE = 0.8;
/** Beyond which a count and a deal lie with a chance below 1e-4. */
const DEVIATIONS = 5;
/** Records that a job for tables has room for. Nodes compare it with a size that they round up, hence twice the count. */
const LEAST_CAPACITY = 100_000;

/**
 * @throws AlthingError `train.no_column`, `train.too_few_records`, and what the node answers, `budget.exceeded` among it
 */
export async function train(
	session: Session,
	client: RpcClient,
	file: string,
	options: TrainOptions,
): Promise<Trained> {
	const { epsilon, delta, format, output, force } = options;
	const path = resolve(file);
	const known = await registered(client, path, options);
	const described = known === undefined && options.description === undefined;
	const parts = {
		description: described ? epsilon * DESCRIPTION_SHARE : 0,
		size: epsilon * SIZE_SHARE,
		training: epsilon * (1 - SIZE_SHARE - (described ? DESCRIPTION_SHARE : 0)),
	};
	const deltaLeft = described ? delta * (1 - DESCRIPTION_SHARE) : delta;
	const dataset =
		known ??
		(await add(session, client, path, options, {
			epsilon: parts.description,
			delta: delta * DESCRIPTION_SHARE,
		}));
	const records = await trainingRecords(client, dataset.name, parts.size);
	const privacy = { epsilon: parts.training, delta: deltaLeft };
	const spec =
		options.model === undefined
			? await networkJob(client, dataset, options, records, privacy)
			: treeJob(dataset, options.model, records, privacy);
	const { id: job } = await client.call("job.submit", { spec });
	await ended(session, client, job);
	const directory = resolve(output);
	const files = await exportModel(client, { job, format, directory, replace: force, personal: false });
	const { accuracy, meanError } = await client.call("model.show", { job });
	const { budgets } = await client.call("budget.show", { dataset: dataset.name });
	const [account] = budgets;
	return {
		job,
		dataset: dataset.name,
		files,
		epsilon: parts,
		delta,
		budget: { spent: account?.epsilonSpent ?? 0, limit: account?.epsilon ?? 0 },
		accuracy,
		meanError,
	};
}

/** The data set under which the file is registered already, with the same label: then its description is paid for. */
async function registered(
	client: RpcClient,
	path: string,
	{ label, description }: TrainOptions,
): Promise<DatasetDetail | undefined> {
	if (description !== undefined) return undefined;
	const { datasets } = await client.call("data.list", {});
	for (const { name } of datasets.filter((set) => set.path === path)) {
		const set = await client.call("data.show", { name });
		if (set.columns.some((column) => column.name === label && column.kind.startsWith("label"))) return set;
	}
	return undefined;
}

/** Registers the file, described by its owner or by what private questions find out. */
async function add(
	{ out }: Session,
	client: RpcClient,
	path: string,
	{ label, description }: TrainOptions,
	privacy: { readonly epsilon: number; readonly delta: number },
): Promise<DatasetDetail> {
	const name = await freeName(client, path);
	if (description !== undefined) {
		return register(client, name, path, await namedDescription(description));
	}
	const { lookInto } = await import("../../data/describing/fileLook.ts");
	const looks = await lookInto(path, undefined, MOST_ROWS);
	if (!looks.some((column) => column.name === label)) {
		throw new AlthingError(
			"train.no_column",
			`${path} has no column "${label}". Its columns: ${looks.map((column) => column.name).join(", ")}.`,
			{ path, label },
		);
	}
	out.note(`Finding the bounds of ${looks.length - 1} columns by private questions ...`);
	const described = { name, looks, label };
	await register(client, name, path, provisional(described));
	const found = await measured(client, name, described, privacy);
	await client.call("data.remove", { name });
	return register(client, name, path, found);
}

function register(
	client: RpcClient,
	name: string,
	path: string,
	description: string | JsonObject,
): Promise<DatasetDetail> {
	return addDataset(client, { name, path, description, stream: false, accept: true });
}

/** After the file, as nodes name data sets. */
async function freeName(client: RpcClient, path: string): Promise<string> {
	const plain = basename(path)
		.replace(/(?:\.[a-z]+)+$/i, "")
		.toLowerCase()
		.replace(/[^a-z0-9]+/g, "-")
		.replace(/^-+|-+$/g, "")
		.slice(0, 50);
	const base = plain === "" ? "records" : plain;
	const { datasets } = await client.call("data.list", {});
	const taken = new Set(datasets.map(({ name }) => name));
	for (let number = 1; ; number++) {
		const name = number === 1 ? base : `${base}-${number}`;
		if (!taken.has(name)) return name;
	}
}

/**
 * Training records, rather too many than too few: what a batch is divided by is public and must not be exceeded.
 * By a noisy count, since it goes with the model.
 */
async function trainingRecords(client: RpcClient, dataset: string, epsilon: number): Promise<number> {
	const query = { kind: "count", privacy: { epsilon } };
	const { answer } = await client.call("query.ask", { dataset, query });
	const { value, standardError } = (answer as { count: { value: number; standardError: number } }).count;
	const most = Math.max(1, value + DEVIATIONS * standardError);
	const dealt = TRAINING_SHARE * most + DEVIATIONS * Math.sqrt(TRAINING_SHARE * (1 - TRAINING_SHARE) * most);
	return Math.ceil(dealt);
}

function treeJob(
	{ name }: DatasetDetail,
	kind: TreeJob["model"]["kind"],
	training: number,
	privacy: { readonly epsilon: number; readonly delta: number },
): JsonObject {
	return {
		name,
		technique: "differential_privacy",
		data: { set: name, maximumRecordsPerSite: Math.max(LEAST_CAPACITY, 2 * training) },
		model: { kind },
		privacy: { mechanism: "distributed_gaussian", ...privacy },
	};
}

async function networkJob(
	client: RpcClient,
	{ name, features, classes }: DatasetDetail,
	{ hidden }: TrainOptions,
	training: number,
	{ epsilon, delta }: { readonly epsilon: number; readonly delta: number },
): Promise<JsonObject> {
	const outputs = classes ?? 1;
	const parameters =
		hidden === undefined ? (features + 1) * outputs : (features + 1 + outputs) * hidden + outputs;
	const { best } = await client.call("privacy.optimize", { epsilon, delta, records: training, parameters });
	const linear = classes === undefined ? "linear_regression" : "softmax_regression";
	return {
		name,
		technique: "differential_privacy",
		data: { set: name },
		model: hidden === undefined ? { kind: linear } : { kind: "multilayer_perceptron", hidden: [hidden] },
		training: {
			algorithm: "fedsgd",
			rounds: best.rounds,
			serverLearningRate: 1,
			momentum: 0.9,
			expectedBatch: Math.max(1, best.samplingProbability * training),
			// The first and the last one.
			evaluateEveryRounds: Math.max(1, best.rounds - 1),
		},
		privacy: {
			mechanism: "distributed_gaussian",
			epsilon,
			delta,
			samplingRate: best.samplingProbability,
			clippingNorm: best.clippingNorm,
		},
	};
}

/** Follows the job to its end. @throws AlthingError `train.failed` with the node's reason */
async function ended({ out }: Session, client: RpcClient, job: string): Promise<void> {
	let told = 0;
	for (;;) {
		const { state, reason, round, spec } = await client.call("job.show", { job });
		const { rounds } = spec.training as { rounds: number };
		if (round - told >= rounds / 10) {
			out.note(`trained ${round} of ${rounds} rounds`);
			told = round;
		}
		if (state === "completed") return;
		if (["failed", "aborted", "rejected", "waiting"].includes(state))
			throw new AlthingError("train.failed", `The training is ${state}: ${reason ?? "see the node's log"}.`, {
				job,
			});
		await setTimeout(POLL_MS);
	}
}
