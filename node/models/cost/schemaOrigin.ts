/**
 * Finds the measurement that a job's schema comes from. A schema has no marker, because the members compare schemas
 * byte for byte. The node therefore matches it with the measurements that it has recorded itself, and in doubt counts one.
 */
import { registeredSchemaOf } from "../../../src/data/derivation/effectiveSchema.ts";
import { type FeatureColumn, isLenient } from "../../../src/data/features/featureColumns.ts";
import { middleOf } from "../../../src/data/features/middles.ts";
import { type DatasetSchema, privacyUnitOf } from "../../../src/data/schema.ts";
import { hasHashedCategory } from "../../../src/jobs/results/bucketNames.ts";
import type { Specification } from "../../../src/jobs/specification.ts";
import { gaussianEpsilon } from "../../../src/privacy/accounting/gaussian.ts";
import { accountedDelta } from "../../../src/privacy/slack.ts";
import { isMeasuring } from "../../../src/techniques/queries/followedBy.ts";
import { looksMeasured } from "../../data/measuring/measuredSchema.ts";
import { DELTA_SHARE } from "../../data/measuring/measuringPlan.ts";
import { looksEstimated } from "../../data/measuring/ranges.ts";
import type { ColumnsQuery, FileMeasurement, Releases } from "./releases.ts";
import { type Origin, precedes, type Source, sharesRecords, type TracedJob } from "./source.ts";

/** Returns a job's signed specification, unless the node has left its federation. */
export type ReadSpec = (jobId: string) => Promise<Specification | undefined>;

interface JointMeasurement extends ColumnsQuery {
	readonly planned: Origin["planned"];
}

/** @param delta that of the whole training, at a share of which a file's measurement is stated */
export async function findSchemaOrigin(
	job: TracedJob,
	releases: Releases,
	readSpec: ReadSpec,
	delta: number,
): Promise<Origin> {
	const schema = registeredSchemaOf(job.spec.data.description);
	const { set } = job.spec.data;
	const isEstimated = hasEstimatedBounds(schema);
	const hasForm = isEstimated || looksMeasured(schema);
	// A schema that was edited and registered again may have lost that form, but keeps some lenient columns.
	const mayBeMeasured = (dataset: string) =>
		hasForm || (dataset === set && listColumns(schema).some(isLenient));
	const ofFiles = releases.measurements
		.filter((one) => mayBeMeasured(one.dataset) && precedes(one, job))
		.sort((a, b) => a.at.localeCompare(b.at));

	// A copy of a schema keeps the name of its first dataset, unless it is edited.
	const matches: ((release: FileMeasurement | ColumnsQuery) => boolean)[] = [
		({ dataset }) => dataset === schema.name,
		({ dataset }) => dataset === set,
		(release) => isEstimated && sharesRecords(release, job),
	];
	for (const isMatch of matches) {
		const joint = await selectMeasuring(releases.columnsQueries.filter(isMatch), job, readSpec);
		// A name that is measured again gets a new schema.
		const ofFile = [...new Map(ofFiles.filter(isMatch).map((one) => [one.dataset, one])).values()];
		if (joint.length + ofFile.length === 0) continue;

		return {
			sources: [
				...joint.map((one) => toJointSource(one, job)),
				...ofFile.map((one) => toFileSource(one, job, delta)),
			],
			notProtected: [
				...(joint.length === 0 ? [] : listExactOfJoint(schema)),
				...(ofFile.length === 0 ? [] : listExactOfFile(schema)),
			],
			planned: joint.find((one) => isFirstTraining(job, one, releases))?.planned,
		};
	}

	return {
		// It was measured at another member, or here before the backup that this node was restored from.
		sources: isEstimated && hasMeasuredForm(schema) ? [{ kind: "schema", gap: "unknown" }] : [],
		notProtected: [
			"the schema (the names and kinds of the columns, their bounds and categories, and the label's classes), which the job treats as public",
			`each dataset's public size (its capacity, or its number of ${privacyUnitOf(schema)}s rounded to two digits)`,
		],
	};
}

function listColumns({ features }: DatasetSchema): readonly FeatureColumn[] {
	return "columns" in features ? features.columns : [];
}

/** Whether a number has the bounds and the stand-in for missing values that a measurement gives it, and people rarely do. */
function hasEstimatedBounds(schema: DatasetSchema): boolean {
	return listColumns(schema).some(
		(one) =>
			one.kind === "number" &&
			isLenient(one) &&
			one.missing !== 0 &&
			one.missing !== middleOf(one.bounds) &&
			looksEstimated(one),
	);
}

/** Whether all of a schema could come from a measurement. Only a joint one hashes categories. */
function hasMeasuredForm(schema: DatasetSchema): boolean {
	const isJoint = listColumns(schema).every((one) => one.kind === "category" || isLenient(one));
	return looksMeasured(schema) || (isJoint && hasHashedCategory(schema));
}

/** Keeps the queries that were run to settle a schema. One whose specification is gone counts as such. */
async function selectMeasuring(
	queries: readonly ColumnsQuery[],
	{ ledger }: TracedJob,
	readSpec: ReadSpec,
): Promise<JointMeasurement[]> {
	const selected: JointMeasurement[] = [];
	for (const query of queries) {
		if (!query.isCompleted && ledger.jobs.firstCharge(query.id) === undefined) continue;

		const spec = await readSpec(query.id);
		if (spec === undefined) selected.push({ ...query, planned: undefined });
		else if (isMeasuring(spec)) selected.push({ ...query, planned: spec.followedBy });
	}
	return selected;
}

/** The limit of a joint measurement is for one training. Later ones have their own epsilon. */
function isFirstTraining(
	job: TracedJob,
	{ dataset }: ColumnsQuery,
	{ federatedTrainings }: Releases,
): boolean {
	const trainings = federatedTrainings.filter((one) => one.dataset === dataset);
	const isEarlier = ({ id }: { id: string }) =>
		(job.ledger.jobs.firstCharge(id)?.at ?? job.beganAt) < job.beganAt;
	return trainings.some(({ id }) => id === job.id) && !trainings.some(isEarlier);
}

function toJointSource(
	{ id, epsilon, delta, unit, sitesPerPerson }: ColumnsQuery,
	{ ledger }: TracedJob,
): Source {
	const times = ledger.jobs.timesCharged(id);
	return {
		kind: "schema",
		id,
		epsilon: times * epsilon,
		delta: times * delta,
		unit,
		sitesPerPerson,
		loss: ledger.jobs.sumLosses([{ jobId: id }])?.envelope,
	};
}

/** Its record states it at a fixed delta. A training plans it at a share of its own, so it is restated there. */
function toFileSource(measurement: FileMeasurement, { ledger }: TracedJob, wholeDelta: number): Source {
	const { id, epsilon, delta, unit, noiseMultiplier } = measurement;
	const loss = ledger.jobs.sumLosses([{ jobId: id }])?.envelope;
	const source = { kind: "schema", id, epsilon, delta, unit, loss } as const;
	if (loss === undefined || noiseMultiplier === undefined) return source;

	const share = Number((DELTA_SHARE * wholeDelta).toPrecision(12));
	return {
		...source,
		epsilon: gaussianEpsilon(noiseMultiplier, accountedDelta(share)),
		delta: Math.max(share, accountedDelta(share) + loss.slackDelta),
	};
}

function listExactOfJoint(schema: DatasetSchema): string[] {
	return [
		"the names and kinds of the columns",
		"the label's classes",
		"any bounds and categories that were declared",
		`each file's number of ${privacyUnitOf(schema)}s rounded to two digits`,
	];
}

function listExactOfFile(schema: DatasetSchema): string[] {
	return [
		"whether any label is missing",
		"the column names",
		"the file's format (separator, encoding, decimal mark, order of day and month, labels or codes)",
		`its number of ${privacyUnitOf(schema)}s rounded to two digits`,
		"any bounds and categories that were declared",
		"the kinds of column that the command suggested for declarations",
		"that the command accepted the file",
	];
}
