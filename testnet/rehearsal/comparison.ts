/** Answers "is it worth joining?": each site alone, the federated model and the pooled records, on one test set. */
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import { table } from "../../node/cli/common/text.ts";
import { cellWriter } from "../../node/models/cells.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { labelName } from "../../src/data/derivation/effectiveSchema.ts";
import { featureComputation } from "../../src/data/derivation/modelInputs.ts";
import { columnsOf, mayBeMissing } from "../../src/data/features/featureColumns.ts";
import { type DatasetSchema, labelNamesOf } from "../../src/data/schema.ts";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { type Predictions, widthOf } from "../../src/learning/measures/predictions.ts";
import { exactAuc } from "../../src/learning/measures/ranking.ts";
import { baseline, type Records } from "./baseline.ts";
import { type Codes, codesOf, derivedCodes } from "./codes.ts";
import type { Site } from "./sites.ts";
import { rowCount, stacked, type Table } from "./table.ts";

/** A model's score on the test set. */
interface Scored {
	readonly name: string;
	readonly records: number;
	readonly model: string;
	readonly score: number | undefined;
	/** The federated score minus this one, with its 95% interval. */
	readonly gain?: { readonly value: number; readonly interval: readonly [number, number] } | undefined;
}

export interface Comparison {
	readonly metric: "AUC" | "R²";
	readonly testRecords: number;
	readonly alone: readonly Scored[];
	/** The only model that can have differential privacy. */
	readonly federated: Scored & { readonly privacy: JobDetail["promise"] };
	readonly pooled: Scored;
}

const RESAMPLES = 400;
const SEED = 2024;
/** With fewer records, resampling understates the error. */
export const MIN_TEST_RECORDS = 20;
const BYTES_A_CALL = 500_000;

/** @returns undefined if the test set is too small, or all its labels are equal */
export async function compare(
	client: RpcClient,
	job: JobDetail,
	sites: readonly Site[],
	testTable: Table,
	signal: AbortSignal,
): Promise<Comparison | undefined> {
	const { description: schema } = job.spec.data as unknown as { readonly description: DatasetSchema };
	const { records: test, codes, rows } = recordsOf(testTable, schema);
	if (test.rows < MIN_TEST_RECORDS || new Set(test.labels).size < 2) return undefined;
	const classes = labelNamesOf(schema.label).length;
	const predicted = (outputs: ArrayLike<number>): Predictions => ({ classes, outputs, labels: test.labels });
	const federated = predicted(await federatedOutputs(client, job.id, schema, codes, rows));

	const scored = async (name: string, own: Table): Promise<Scored> => {
		const { records: train } = recordsOf(own, schema);
		if (train.rows === 0) return { name, records: 0, model: "none", score: undefined };
		const { model, outputs } = await baseline(train, test, schema, signal);
		const other = predicted(outputs);
		return { name, records: train.rows, model, score: scoreOf(other), gain: gainOver(federated, other) };
	};
	const alone: Scored[] = [];
	for (const site of sites) alone.push(await scored(site.name, site.table));
	const pooled = await scored("Pooled", stacked(sites.map((site) => site.table)));
	const { kind } = job.spec.model as { readonly kind: string };
	return {
		metric: classes === 0 ? "R²" : "AUC",
		testRecords: test.rows,
		alone,
		federated: {
			...{ name: "Federated", records: pooled.records, model: kind.replaceAll("_", " ") },
			...{ score: scoreOf(federated), privacy: job.promise },
		},
		pooled,
	};
}

/** Returns the records that a job can use, and their rows in the table. */
function recordsOf(own: Table, schema: DatasetSchema): { records: Records; codes: Codes; rows: number[] } {
	const { codes, inCohort } = derivedCodes(codesOf(own, schema), schema, rowCount(own));
	const features = columnsOf(schema.features);
	const label = codes.get(labelName(schema)!)!;
	const needed = features.filter((column) => !mayBeMissing(column)).map(({ name }) => codes.get(name)!);
	const hasLabel = (row: number) =>
		schema.label.kind === "class" ? label[row]! >= 0 : Number.isFinite(label[row]);
	const rows = [...inCohort.keys()].filter(
		(row) => inCohort[row] && hasLabel(row) && needed.every((column) => Number.isFinite(column[row])),
	);
	const records = {
		rows: rows.length,
		columns: features.map(({ name }) => name),
		features: Float64Array.from(rows.flatMap((row) => features.map(({ name }) => codes.get(name)![row]!))),
		labels: Float64Array.from(rows, (row) => label[row]!),
		labelNames: labelNamesOf(schema.label),
	};
	return { records, codes, rows };
}

/** Queries the model through `model.predict`, as a user would. */
async function federatedOutputs(
	client: RpcClient,
	job: string,
	schema: DatasetSchema,
	codes: Codes,
	rows: readonly number[],
): Promise<number[]> {
	const writers = featureComputation(schema).inputs.map(
		(column) => [column.name, cellWriter(column)] as const,
	);
	const named = rows.map((row) =>
		Object.fromEntries(writers.map(([name, write]) => [name, write(codes.get(name)![row]!)])),
	);
	const rowBytes = named.reduce((most, row) => Math.max(most, Buffer.byteLength(JSON.stringify(row))), 100);
	const perCall = Math.ceil(BYTES_A_CALL / rowBytes);
	const width = widthOf({ classes: labelNamesOf(schema.label).length });
	const answers: number[][] = [];
	for (let first = 0; first < named.length; first += perCall) {
		const { outputs } = await client.call("model.predict", {
			job,
			rows: named.slice(first, first + perCall),
		});
		answers.push(...outputs.map((all) => all.slice(-width)));
	}
	return answers.flat();
}

/** Returns the mean AUC of the classes against the rest, or R². Undefined if all labels are equal. */
export function scoreOf(predictions: Predictions): number | undefined {
	if (predictions.classes > 0) return exactAuc(predictions)?.value;
	const labels = Array.from(predictions.labels);
	const mean = labels.reduce((sum, label) => sum + label) / labels.length;
	const errorOf = (guess: (row: number) => number) =>
		labels.reduce((sum, label, row) => sum + (label - guess(row)) ** 2, 0);
	const total = errorOf(() => mean);
	return total === 0 ? undefined : 1 - errorOf((row) => predictions.outputs[row]!) / total;
}

/** Returns the difference of two scores, with a percentile interval from a paired bootstrap of the test records. */
export function gainOver(one: Predictions, other: Predictions): Scored["gain"] {
	const random = seededRandomForTests(SEED);
	const { length } = one.labels;
	const width = widthOf(one);
	const gains = Float64Array.from({ length: RESAMPLES }, () => {
		const rows = new Int32Array(length).map(() => random() * length);
		const [first = Number.NaN, second = Number.NaN] = [one, other].map(({ classes, labels, outputs }) =>
			scoreOf({
				classes,
				labels: new Float64Array(length).map((_, at) => labels[rows[at]!]!),
				outputs: new Float64Array(length * width).map(
					(_, at) => outputs[rows[Math.floor(at / width)]! * width + (at % width)]!,
				),
			}),
		);
		return first - second;
	})
		.filter(Number.isFinite)
		.sort();
	const tail = Math.floor(0.025 * gains.length);
	return { value: scoreOf(one)! - scoreOf(other)!, interval: [gains[tail]!, gains.at(-1 - tail)!] };
}

export function comparisonText({ metric, testRecords, alone, federated, pooled }: Comparison): string {
	const signed = (value: number) => `${value < 0 ? "" : "+"}${value.toFixed(3)}`;
	const row = ({ name, records, model, score, gain }: Scored, privacy = "none") => [
		...[name, records, model, privacy, score?.toFixed(3)],
		gain && `${signed(gain.value)} (${gain.interval.map(signed).join(" to ")})`,
	];
	const sitesWhere = (verdict: string, holds: (low: number, high: number) => boolean) => {
		const names = alone.filter(({ gain }) => gain && holds(...gain.interval)).map(({ name }) => name);
		return names.length === 0 ? [] : `${verdict}: ${names.join(", ")}.`;
	};
	const { privacy } = federated;
	return [
		`Is it worth joining? ${metric} on ${testRecords} test records from all sites, which no model has seen:`,
		"",
		table(
			["TRAINED", "RECORDS", "MODEL", "PRIVACY", metric, "GAIN BY FEDERATING (95% INTERVAL)"],
			[
				...alone.map((site) => row({ ...site, name: `${site.name} alone` })),
				row(federated, privacy && `epsilon ${privacy.epsilon}`),
				row(pooled),
			],
			"",
		),
		"",
		...[
			sitesWhere("Better with the federation", (low) => low > 0),
			sitesWhere("Better alone", (_, high) => high < 0),
			sitesWhere("No clear difference", (low, high) => low <= 0 && high >= 0),
		].flat(),
		privacy === undefined
			? "None of these models has differential privacy."
			: "Only the federated model has differential privacy. Its noise differs in each run, which the intervals omit.",
	].join("\n");
}
