/** The jobs of a proposal: the members' joint measurement, and the training that the proposer submits afterward. */
import { AlthingError } from "#crypto/error.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { DEFAULT_SAMPLED_ROWS } from "#src/jobs/keys/personLimits.ts";
import { buildTargetKeys, type Measuring, measuredColumnsOf } from "#src/techniques/queries/followedBy.ts";
import { multiplierOf } from "#src/techniques/queries/plan.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";
import type { JointRun, OwnProposal } from "../runs/runs.ts";
import type { Training } from "../train/trainingJob.ts";

/**
 * The joint measurement's shares of the training's epsilon and delta. Gaussian releases compose about by their squares, so
 * 0.3 costs the training a twentieth of its epsilon. After the proposer's own measurement, which has named the categories,
 * less is enough, and both together cost about as much.
 */
const MEASUREMENT_SHARE = { epsilon: 0.3, epsilonAfterOwn: 0.25, delta: 0.1 };

/**
 * @param leastSites the charter's minimum of `sitesPerPerson`
 * @throws AlthingError `usage.invalid`
 */
export function buildMeasuringJob(
	name: string,
	description: DatasetSchema,
	{ choices, measurements = [], ranges = [] }: Pick<OwnProposal, "choices" | "measurements" | "ranges">,
	leastSites = 1,
) {
	const {
		label,
		event,
		horizons,
		delta,
		rowsPerPerson = DEFAULT_SAMPLED_ROWS,
		sitesPerPerson = leastSites,
	} = choices;
	const hasPersons = description.person !== undefined;
	if (!hasPersons && (choices.rowsPerPerson ?? choices.sitesPerPerson) !== undefined)
		throw new AlthingError("usage.invalid", "--rows-per-person and --sites-per-person need --person.");

	const epsilon = choices.epsilon!;
	const share = measurements.length === 0 ? MEASUREMENT_SHARE.epsilon : MEASUREMENT_SHARE.epsilonAfterOwn;
	const privacy = {
		epsilon: Number((share * epsilon).toPrecision(3)),
		delta: Number((MEASUREMENT_SHARE.delta * delta).toPrecision(3)),
		...(hasPersons && { unit: "person" as const, rowsPerPerson: 1, sitesPerPerson }),
	};
	return {
		name,
		technique: "query",
		data: { set: description.name, description },
		query: { kind: "columns" as const, columns: measuredColumnsOf(description), where: [], privacy },
		followedBy: {
			...{ label, epsilon, delta },
			...(hasPersons && { rowsPerPerson }),
			...(event !== undefined && { event }),
			...(horizons !== undefined && { horizons }),
			...(ranges.length > 0 && { ranges }),
		},
	};
}

interface Measured {
	/** The registered schema of the members' dataset. */
	readonly schema: DatasetSchema;
	/** The public or noisy number of labeled records, or persons, at all participants. */
	readonly units: number;
	/** How often this organization was charged for the joint measurement. */
	readonly charges?: number;
}

/** Returns the training that a measurement's approval covers. It leaves room for the proposer's own measurement too. */
export function describeTraining(
	{ name, data, query, followedBy }: Pick<Measuring, "name" | "data" | "query" | "followedBy">,
	{ choices, measurements = [] }: OwnProposal,
	{ schema, units, charges = 1 }: Measured,
): Training {
	const { epsilon, delta, sitesPerPerson } = query.privacy;
	const joint = Array.from({ length: charges }, () => ({
		epsilon,
		delta,
		noiseMultiplier: multiplierOf(query),
	}));
	return {
		dataset: data.set,
		schema: effectiveSchema(schema, buildTargetKeys(followedBy), "model"),
		options: { ...choices, name, federation: true, rowsPerPerson: followedBy.rowsPerPerson, sitesPerPerson },
		shares: { measurements: [...measurements, ...joint] },
		// With a count, the planner composes by the filter that the members check (cover.ts).
		countedRows: Math.max(1, Math.round((1 - HELD_OUT_FRACTION) * units)),
	};
}

/** Returns the training without noise for which each member names its file. @param schema the open one */
export function describeExactTraining(
	{ dataset, name, proposal }: JointRun,
	schema: DatasetSchema,
): Training {
	const { choices, ranges, waitFor } = proposal!;
	return {
		dataset,
		schema: effectiveSchema(schema, buildTargetKeys(choices), "model"),
		options: { name, federation: true, exact: true, leaveSitesOut: choices.leaveSitesOut },
		shares: { measurements: [] },
		takesFile: { ranges },
		waitFor,
	};
}
