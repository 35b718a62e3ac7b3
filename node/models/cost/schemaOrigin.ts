/** Works out what a job's schema costs, and what it leaves unprotected, from the sources of its fields. */
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { SchemaSources } from "#src/data/fieldSources.ts";
import { type DatasetSchema, privacyUnitOf } from "#src/data/schema.ts";
import { describeExactFields } from "#src/data/sourceText.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { gaussianNoiseMultiplier } from "#src/privacy/accounting/gaussian.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import { accountedDelta } from "#src/privacy/slack.ts";
import { listMeasurements, listOwnReleases } from "../../data/measuring/schemaMeasurements.ts";
import type { ColumnsQuery, FileMeasurement, Releases } from "./releases.ts";
import type { Origin, Source, TracedJob } from "./source.ts";

const UNKNOWN: Source = { kind: "schema", gap: "unknown" };

/** @param delta that of the whole training, at a share of which a file's measurement is stated */
export function findSchemaOrigin(
	job: TracedJob,
	sources: SchemaSources,
	{ measurements, columnsQueries }: Releases,
	delta: number,
): Origin {
	const schema = registeredSchemaOf(job.spec.data.description);
	const ids = listOwnReleases(sources);
	const joint = columnsQueries.filter(({ id }) => ids.includes(id));
	const ofFiles = measurements.filter(({ id }) => ids.includes(id));
	const lacksRelease =
		joint.length + ofFiles.length < ids.length ||
		sources.some(
			({ source }) => source.kind === "measured" && (source.release ?? source.member) === undefined,
		);

	return {
		sources: [
			...joint.map((one) => toJointSource(one, job)),
			...ofFiles.map((one) => toFileSource(one, job, delta)),
			...(lacksRelease ? [UNKNOWN] : []),
		],
		notProtected: [
			...listPublicFields(sources),
			...listProposedFields(job, sources),
			...(ofFiles.length === 0 ? [] : listFileFacts(ofFiles)),
			describePublicSize(schema),
		],
	};
}

/** Lists what measuring a file shows of it without noise, besides its header and its size. */
export function listFileFacts(measurements: readonly FileMeasurement[]): string[] {
	return [
		...(measurements.every((one) => one.hidesMissingLabels) ? [] : ["whether any label is missing"]),
		"the file's format (separator, encoding, decimal mark, order of day and month, labels or codes)",
		"the column types that the command suggested declaring",
		"the fact that the command accepted the file",
	];
}

export function describePublicSize(schema: DatasetSchema): string {
	return `each dataset's public size (its capacity, or its number of ${privacyUnitOf(schema)}s rounded to two digits)`;
}

function listPublicFields(sources: SchemaSources): string[] {
	const isDeclared = sources.some(({ source, field }) => source.kind === "declared" && field !== "name");
	return [
		describeExactFields(sources),
		"the column names",
		isDeclared ? "the column types, bounds, categories and classes that were declared as public" : undefined,
	].filter((text) => text !== undefined);
}

/** Another member's measurement reads none of this organization's records, but it may read the same persons. */
function listProposedFields({ spec: { privacy } }: TracedJob, sources: SchemaSources): string[] {
	const sites = "sitesPerPerson" in privacy ? (privacy.sitesPerPerson ?? 1) : 1;
	const members = new Set(
		sources.flatMap(({ source }) => (source.kind === "measured" && source.member) || []),
	);
	return sites === 1
		? []
		: [...members].map(
				(member) =>
					`what the proposal of ${member} reveals about persons who also have rows at that member, unless that member measured its file within this epsilon`,
			);
}

export function toJointSource(
	{ id, epsilon, delta, unit, sitesPerPerson }: ColumnsQuery,
	{ ledger }: TracedJob,
): Source {
	const times = ledger.jobs.timesCharged(id);
	// A member that missed the measurement's only round has no charge for it, but the model still contains it.
	const loss = ledger.jobs.sumLosses([{ jobId: id }])?.envelope ?? {
		curve: rdpOf(gaussian(gaussianNoiseMultiplier(epsilon, accountedDelta(delta)))),
		slackDelta: 0,
	};
	return {
		kind: "schema",
		id,
		epsilon: times * epsilon,
		delta: times * delta,
		unit,
		sitesPerPerson,
		loss,
	};
}

/** Its record states it at a fixed delta. A training plans it at a share of its own, so it is restated there. */
export function toFileSource(
	measurement: FileMeasurement,
	{ ledger }: TracedJob,
	wholeDelta: number,
): Source {
	const { id, unit } = measurement;
	const [{ epsilon, delta } = measurement] = listMeasurements(ledger, [id], wholeDelta);
	return { kind: "schema", id, epsilon, delta, unit, loss: ledger.jobs.sumLosses([{ jobId: id }])?.envelope };
}
