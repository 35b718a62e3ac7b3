/**
 * `althing train`: trains a differentially private model on one local file (central DP) and reports its
 * privacy cost.
 */

import { basename, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { catalog } from "../../../src/data/catalog.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import { columnsOf } from "../../../src/data/features/featureColumns.ts";
import { keyColumnsOf } from "../../../src/data/features/keyColumns.ts";
import { normalText } from "../../../src/data/features/text.ts";
import { overriding, sharedSchema } from "../../../src/data/formats/statedFormats.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../../src/data/schema.ts";
import type { ShownMetrics } from "../../../src/techniques/training/evaluation/metricText.ts";
import { isIdentifierName } from "../../data/describing/identifiers.ts";
import { findSheet } from "../../data/files/workbook/sheetText.ts";
import { featureOf, labelOf } from "../../data/measuring/measuredSchema.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Session } from "../common/session.ts";
import { addDataset, namedSchema } from "../data/addDataset.ts";
import { exportModel, type WrittenFile } from "../models/modelExport.ts";
import { againstMajority, constantWarning } from "./baseline.ts";
import { cardText } from "./cardText.ts";
import { countQuery } from "./countQuery.ts";
import { allowanceOf } from "./ledgerFit.ts";
import { addMeasured } from "./measuredDataset.ts";
import { declarationsOf, type TrainOptions } from "./options.ts";
import { charging, check, isBySize, type Prepared, READING, type Run } from "./run.ts";
import { publicSize, type Size, sharesOf, sizeFrom, trainingJob } from "./trainingJob.ts";

/** The result of a run. The metrics are the final model's, on the test set, with noise. */
export interface Trained extends ShownMetrics {
	readonly job: string;
	readonly dataset: string;
	readonly files: readonly WrittenFile[];
	/** The parts of the command's epsilon. */
	readonly epsilon: Readonly<Run["spent"]>;
	readonly delta: number;
	/** The ledger's total epsilon for these records, and its limit. */
	readonly budget: { readonly spent: number; readonly limit: number };
	/** The noisy fraction of records in the most frequent class. */
	readonly majorityAccuracy?: number | undefined;
	/** About two standard errors of the difference between the two accuracies. */
	readonly accuracyMargin?: number | undefined;
	/** Warnings for the operator. They may contain exact counts. */
	readonly warnings: readonly string[];
}

const POLL_MS = 250;

/** @throws AlthingError `train.*`, `data.*` and the node's refusals. Each reports the budget spent so far. */
export async function train(
	{ out }: Session,
	client: RpcClient,
	file: string,
	options: TrainOptions,
): Promise<Trained> {
	const spent = { description: 0, size: 0, training: 0 };
	const run: Run = { client, out, path: resolve(file), options, spent, warnings: [] };
	try {
		return await trainOn(run, await prepare(run));
	} catch (error) {
		throw withCost(error, spent);
	}
}

/** Adds the privacy budget spent so far to an error's message. */
export function withCost(
	error: unknown,
	spent: Run["spent"] = { description: 0, size: 0, training: 0 },
): AlthingError {
	const { code, message, facts } =
		error instanceof AlthingError
			? error
			: { code: "cli.failed", message: error instanceof Error ? error.message : String(error), facts: {} };
	const epsilonSpent = spent.description + spent.size + spent.training;
	const figure = (epsilon: number): number => Number(epsilon.toPrecision(3));
	const cost =
		epsilonSpent === 0
			? "No privacy budget was spent."
			: `This run spent epsilon ${figure(epsilonSpent)} at most: ${figure(spent.description)} on the schema, ${figure(spent.size)} on counting records, ${figure(spent.training)} on training.`;
	return new AlthingError(code, `${message}\n${cost}`, { ...facts, epsilonSpent }, { cause: error });
}

function jobFor({ options, spent }: Run, { dataset, schema, allowance }: Prepared, size: Size) {
	const shares = sharesOf(options, spent.description > 0);
	const about = cardText(dataset, schema, options, shares);
	return trainingJob(dataset, schema, options, { privacy: shares.training, about, allowance, size });
}

async function trainOn(run: Run, prepared: Prepared): Promise<Trained> {
	const { dataset, schema, publicTrainingRows } = prepared;
	const { client, options, spent, warnings } = run;
	const shares = sharesOf(options, spent.description > 0);
	const counts = await countRecords(run, dataset, schema, shares.sizeEpsilon);
	const size = sizeFrom(counts, shares.sizeEpsilon, publicTrainingRows);
	const wanted = jobFor(run, prepared, size);
	// Close to a limit, the job for the noisy size may not fit although the one checked earlier does.
	const spec = await check(run, { dataset, spec: wanted }).then(
		() => wanted,
		() => jobFor(run, prepared, publicSize(publicTrainingRows)),
	);
	const { id: job } = await charging(run, "training", shares.training.epsilon, () =>
		client.call("job.submit", { spec }, READING),
	);
	await completed(run, job);
	const { format, force: replace } = options;
	const files = await exportModel(client, {
		job,
		format,
		directory: resolve(options.output),
		replace,
		personal: false,
	}).catch((error: unknown) => {
		const why = error instanceof Error ? error.message : String(error);
		throw new AlthingError(
			"train.not_exported",
			`The model is trained, but was not written: ${why} Export it with \`althing model export ${job.slice(0, 12)}\`.`,
			{ job },
			{ cause: error },
		);
	});
	const { accuracy, accuracyInterval, meanError, meanErrorInterval, tooNoisy } = await client.call(
		"model.show",
		{ job },
	);
	const [account] = (await client.call("budget.show", { dataset })).budgets;
	const compared =
		accuracy === undefined || tooNoisy
			? undefined
			: againstMajority(accuracy, accuracyInterval!, counts, shares);
	const isClassifier = schema.label.kind === "class";
	const useless =
		compared?.warning ?? (isClassifier ? await constantWarning(client, job, schema) : undefined);
	return {
		job,
		dataset,
		files,
		epsilon: spent,
		delta: options.delta,
		budget: { spent: account?.epsilonSpent ?? 0, limit: account?.epsilon ?? 0 },
		accuracy,
		accuracyInterval,
		meanError,
		meanErrorInterval,
		tooNoisy,
		majorityAccuracy: compared?.majorityAccuracy,
		accuracyMargin: compared?.margin,
		warnings: [...new Set(warnings), ...(useless === undefined ? [] : [useless])],
	};
}

/** Returns the dataset to train on, reusing the file's registration if one matches. */
async function prepare(run: Run): Promise<Prepared> {
	const { client, path, options } = run;
	const given = options.description === undefined ? undefined : await namedSchema(options.description);
	const wanted =
		typeof given === "string" ? catalog.get(given)?.description : datasetSchemaShape.safeParse(given).data;
	if (wanted !== undefined && !hasLabel(wanted, options.label))
		throw new AlthingError(
			"train.no_column",
			`The label of the schema ${options.description} is not "${options.label}". Give its label with --label.`,
			{ label: options.label },
		);
	const { datasets } = await client.call("data.list", {});
	// Another sheet of the same workbook holds other records.
	const isWorkbook = datasets.some((set) => set.path === path && set.sheet !== undefined);
	const sheet = isWorkbook ? (await findSheet(path, options.sheet)).name : undefined;
	const newestFirst = datasets
		.filter((set) => set.path === path && set.sheet === sheet)
		.sort((a, b) => (a.addedAt < b.addedAt ? 1 : -1));
	for (const { name } of newestFirst) {
		const schema = datasetSchemaShape.parse((await client.call("data.show", { name })).records);
		if (
			!(given === undefined
				? fitsFlags(schema, options)
				: isDeepStrictEqual(schema, wanted && sharedSchema(wanted)))
		)
			continue;
		run.warnings.push(...reuseWarnings(name, schema, options));
		return opened(run, name, schema);
	}
	const name = freeName(path, new Set(datasets.map((set) => set.name)));
	if (given === undefined) return addMeasured(run, name);
	const add = async (stream: boolean): Promise<Prepared> => {
		const added = await addDataset(client, {
			name,
			path,
			description: given,
			stream,
			accept: true,
			...formatOptionsOf(options),
			...(options.sheet === undefined ? {} : { sheet: options.sheet }),
		});
		run.warnings.push(...(added.warnings ?? []));
		return opened(run, name, datasetSchemaShape.parse(added.records));
	};
	return add(false).catch(async (refusal: unknown) => {
		if (!hasCode(refusal, "policy.memory")) throw refusal;
		await client.call("data.remove", { name });
		return add(true).catch((error: unknown) => {
			throw isBySize(error) ? refusal : error;
		});
	});
}

/** Opens a registered dataset and has the node check the count and the job. */
async function opened(run: Run, dataset: string, schema: DatasetSchema): Promise<Prepared> {
	const { publicTrainingRows, filter } = await run.client.call("train.open", { dataset });
	const { sizeEpsilon } = sharesOf(run.options, false);
	countQuery(schema, sizeEpsilon);
	const allowance = allowanceOf(run.options.epsilon, filter, { sizeEpsilon });
	const prepared = { dataset, schema, publicTrainingRows, allowance };
	const spec = jobFor(run, prepared, publicSize(publicTrainingRows));
	await check(run, { dataset, spec, queryEpsilon: sizeEpsilon });
	return prepared;
}

/** Returns warnings for settings of an earlier registration that override this command's flags. */
function reuseWarnings(dataset: string, { ignore = [] }: DatasetSchema, options: TrainOptions): string[] {
	const isAsked = (name: string): boolean =>
		options.description !== undefined || options.ignore?.map(normalText).includes(name) === true;
	const left = ignore.filter((name) => !isAsked(name) && !isIdentifierName(name));
	const effects = [
		...(left.length === 0 ? [] : [`its schema leaves out ${left.join(", ")}`]),
		...(Object.keys(formatOptionsOf(options)).length === 0
			? []
			: ["it keeps the formats that it was registered with"]),
	];
	if (effects.length === 0) return [];
	return [
		`The file is registered as dataset ${dataset}: ${effects.join(", and ")}. To start over, run \`althing data rm ${dataset}\`. Its budget stays spent.`,
	];
}

/** Returns only the format options. */
function formatOptionsOf(options: TrainOptions): StatedFormats {
	return overriding({}, options);
}

function hasLabel({ label }: DatasetSchema, column: string): boolean {
	return label.kind !== "none" && label.column === column;
}

/** Whether a registered schema has the label, and everything that the flags declare. */
function fitsFlags(schema: DatasetSchema, options: TrainOptions): boolean {
	if (!hasLabel(schema, options.label)) return false;
	const columns = columnsOf(schema.features);
	const header = [
		options.label,
		...columns.map(({ name }) => name),
		...(schema.ignore ?? []),
		...keyColumnsOf(schema),
	];
	return [...declarationsOf(options, header)].every(([name, declaration]) =>
		name === options.label
			? isDeepStrictEqual(schema.label, labelOf(name, declaration))
			: isDeepStrictEqual(
					columns.find((column) => column.name === name),
					featureOf(name, declaration),
				),
	);
}

/** Returns an unused dataset name derived from the file name. */
function freeName(path: string, taken: ReadonlySet<string>): string {
	const plain = basename(path)
		.replace(/(?:\.[a-z]+)+$/i, "")
		.toLowerCase()
		.replace(/[^a-z0-9]+/g, "-")
		.replace(/^-+|-+$/g, "")
		.slice(0, 50);
	const base = plain === "" ? "records" : plain;
	for (let number = 1; ; number++) {
		const name = number === 1 ? base : `${base}-${number}`;
		if (!taken.has(name)) return name;
	}
}

/** Returns noisy record counts: one per class, or a single total for a numeric label. */
async function countRecords(
	run: Run,
	dataset: string,
	schema: DatasetSchema,
	epsilon: number,
): Promise<number[]> {
	const query = countQuery(schema, epsilon);
	const { answer } = await charging(run, "size", epsilon, () =>
		run.client.call("query.ask", { dataset, query }, READING),
	);
	const { counts, count } = answer as { counts?: number[]; count?: { value: number } };
	return counts ?? [count!.value];
}

/**
 * Follows the job to its end.
 * @throws AlthingError `train.failed` with the node's reason
 */
async function completed({ client, out, spent }: Run, job: string): Promise<void> {
	let reported = 0;
	for (;;) {
		const { state, reason, round, rounds } = await client.call("job.status", { job });
		if (round - reported >= rounds / 10) {
			out.note(`trained ${round} of ${rounds} rounds`);
			reported = round;
		}
		if (state === "completed") return;
		if (["failed", "aborted", "rejected", "waiting"].includes(state)) {
			const { rows } = await client.call("budget.report", { job });
			if (rows.length === 0) spent.training = 0;
			throw new AlthingError("train.failed", `The training is ${state}: ${reason ?? "see the node's log"}.`, {
				job,
			});
		}
		await setTimeout(POLL_MS);
	}
}
