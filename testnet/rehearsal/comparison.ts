/** Answers "is it worth joining?": each site alone, the federated model and the pooled records, on one test set. */

import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import { table } from "../../node/cli/common/text.ts";
import { cellWriter } from "../../node/models/cells.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { baseline, type CodedRows, nameLearner } from "../../src/analysis/comparison/baseline/baseline.ts";
import { comparePredictions } from "../../src/analysis/comparison/paired.ts";
import { labelName } from "../../src/data/derivation/effectiveSchema.ts";
import { featureComputation } from "../../src/data/derivation/modelInputs.ts";
import { columnsOf, mayBeMissing } from "../../src/data/features/featureColumns.ts";
import { FeatureEncoder } from "../../src/data/features/featureEncoder.ts";
import { normalText } from "../../src/data/features/text.ts";
import { type DatasetSchema, labelNamesOf } from "../../src/data/schema.ts";
import { verdictOn } from "../../src/learning/measures/comparison.ts";
import { type Predictions, widthOf } from "../../src/learning/measures/predictions.ts";
import type { Estimated } from "../../src/learning/measures/shares.ts";
import { MIN_UNITS } from "../../src/learning/performance/paired/gains.ts";
import { type Codes, codesOf, derivedCodes } from "./codes.ts";
import type { Site } from "./sites.ts";
import { rowCount, stacked, type Table } from "./table.ts";

/** A model's score on the test set. */
interface Scored {
	readonly name: string;
	readonly records: number;
	readonly model: string;
	readonly score: number | undefined;
	/** The federated score minus this one, with its 95% interval. Absent if a class has too few test records. */
	readonly gain?: Estimated | undefined;
}

export interface Comparison {
	readonly metric: "AUC" | "R²";
	readonly testRecords: number;
	readonly alone: readonly Scored[];
	/** The only model that can have differential privacy. */
	readonly federated: Scored & { readonly privacy: JobDetail["promise"] };
	readonly pooled: Scored;
}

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
	if (rows.length < MIN_UNITS || new Set(test.labels).size < 2) return undefined;
	const classes = labelNamesOf(schema.label).length;
	const predicted = (outputs: ArrayLike<number>): Predictions => ({ classes, outputs, labels: test.labels });
	const federated = predicted(await federatedOutputs(client, job.id, schema, codes, rows));

	const skillOver = (other: Predictions) => {
		const { auc, r2 } = comparePredictions(federated, other, { persons: test.persons }).measures;
		return (auc ?? r2)!;
	};

	const encoder = new FeatureEncoder(schema.features);
	const scored = async (name: string, own: Table): Promise<Scored> => {
		const { records: train } = recordsOf(own, schema);
		const { length: records } = train.labels;
		if (records === 0) return { name, records, model: "none", score: undefined };
		const { learner: model, outputs } = await baseline({ encoder, classes }, train, test.codes, signal);
		const { other: score, gain } = skillOver(predicted(outputs));
		return { name, records, model, score, gain };
	};
	const alone: Scored[] = [];
	for (const site of sites) alone.push(await scored(site.name, site.table));
	const pooled = await scored("Pooled", stacked(sites.map((site) => site.table)));
	const { kind } = job.spec.model as { readonly kind: string };
	return {
		metric: classes === 0 ? "R²" : "AUC",
		testRecords: rows.length,
		alone,
		federated: {
			...{ name: "Federated", records: pooled.records, model: kind.replaceAll("_", " ") },
			...{ score: skillOver(federated).model, privacy: job.promise },
		},
		pooled,
	};
}

/** Returns the records that a job can use, and their rows in the table. */
function recordsOf(own: Table, schema: DatasetSchema): { records: CodedRows; codes: Codes; rows: number[] } {
	const { codes, inCohort } = derivedCodes(codesOf(own, schema), schema, rowCount(own));
	const features = columnsOf(schema.features);
	const label = codes.get(labelName(schema)!)!;
	const needed = features.filter((column) => !mayBeMissing(column)).map(({ name }) => codes.get(name)!);
	const hasLabel = (row: number) =>
		schema.label.kind === "class" ? label[row]! >= 0 : Number.isFinite(label[row]);
	const rows = [...inCohort.keys()].filter(
		(row) => inCohort[row] && hasLabel(row) && needed.every((column) => Number.isFinite(column[row])),
	);
	const ids = schema.person === undefined ? undefined : own.get(normalText(schema.person));
	const numbers = new Map([...new Set(rows.map((row) => ids?.[row]))].map((id, number) => [id, number]));
	const records = {
		codes: Float64Array.from(rows.flatMap((row) => features.map(({ name }) => codes.get(name)![row]!))),
		labels: Float64Array.from(rows, (row) => label[row]!),
		persons: ids && Int32Array.from(rows, (row) => numbers.get(ids[row])!),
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

export function comparisonText({ metric, testRecords, alone, federated, pooled }: Comparison): string {
	const signed = (value: number) => `${value < 0 ? "" : "+"}${value.toFixed(3)}`;
	const row = ({ name, records, model, score, gain }: Scored, privacy = "none") => [
		...[name, records, nameLearner(model, metric === "AUC"), privacy, score?.toFixed(3)],
		gain && `${signed(gain.value)} (${gain.interval.map(signed).join(" to ")})`,
	];
	const sitesWhere = (title: string, verdict: ReturnType<typeof verdictOn>) => {
		const names = alone
			.filter((site) => site.records > 0 && verdictOn(site.gain) === verdict)
			.map(({ name }) => name);
		return names.length === 0 ? [] : `${title}: ${names.join(", ")}.`;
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
			sitesWhere("Better with the federation", "better"),
			sitesWhere("Better alone", "worse"),
			sitesWhere("No clear difference", "too_few_records"),
		].flat(),
		privacy === undefined
			? "None of these models has differential privacy."
			: "Only the federated model has differential privacy. Its noise differs in each run, and the intervals do not include that variation.",
	].join("\n");
}
