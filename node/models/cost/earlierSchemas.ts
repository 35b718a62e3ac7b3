/**
 * Finds the measurement behind a schema that releases up to 0.4.0 made, which has no sources. The node matches the schema
 * with the measurements that it has recorded itself, and in doubt counts one.
 */
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { isLenient } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, privacyUnitOf } from "#src/data/schema.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { isMeasuring } from "#src/techniques/queries/followedBy.ts";
import { hasEstimatedBounds, listNamedColumns, looksCopiedFromMeasurement } from "../../data/measuredForm.ts";
import { looksMeasured } from "../../data/measuring/measuredSchema.ts";
import type { ColumnsQuery, FileMeasurement, Releases } from "./releases.ts";
import { describePublicSize, listFileFacts, toFileSource, toJointSource } from "./schemaOrigin.ts";
import { type Origin, precedes, sharesRecords, type TracedJob } from "./source.ts";

/** Returns a job's signed specification, unless the node has left its federation. */
export type ReadSpec = (jobId: string) => Promise<Specification | undefined>;

interface JointMeasurement extends ColumnsQuery {
	readonly planned: Origin["planned"];
}

/**
 * @param releases without those that the sources of a schema name
 * @param delta that of the whole training, at a share of which a file's measurement is stated
 */
export async function reconstructSchemaOrigin(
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
		hasForm || (dataset === set && listNamedColumns(schema).some(isLenient));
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
				...(ofFile.length === 0 ? [] : listExactOfFile(schema, ofFile)),
			],
			planned: joint.find((one) => isFirstTraining(job, one, releases))?.planned,
		};
	}

	return {
		// It was measured at another member, or here before the backup that this node was restored from.
		sources: looksCopiedFromMeasurement(schema) ? [{ kind: "schema", gap: "unknown" }] : [],
		notProtected: [
			"the schema (the names and kinds of the columns, their bounds and categories, and the label's classes), which the job treats as public",
			describePublicSize(schema),
		],
	};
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

function listExactOfJoint(schema: DatasetSchema): string[] {
	return [
		"the names and kinds of the columns",
		"the label's classes",
		"any bounds and categories that were declared",
		`each file's number of ${privacyUnitOf(schema)}s rounded to two digits`,
	];
}

function listExactOfFile(schema: DatasetSchema, measurements: readonly FileMeasurement[]): string[] {
	return [
		"the column names",
		`the file's number of ${privacyUnitOf(schema)}s rounded to two digits`,
		"any bounds and categories that were declared",
		...listFileFacts(measurements),
	];
}
