/**
 * The `secure_mpc` technique: programs under secret sharing or as garbled circuits. disclosure.ts lists what
 * they reveal.
 */

import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { JobPlan } from "../../jobs/jobPlan.ts";
import { choicesIn } from "../../jobs/keys/columnChoices.ts";
import { contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import { described, schemaMismatch } from "../../jobs/keys/describedRecords.ts";
import type { OwnRecords, Unfit } from "../../jobs/ownRecords.ts";
import { hashedParticipation, type Participation } from "../../jobs/participation.ts";
import type { Technique } from "../../jobs/technique.ts";
import { type Alignment, guaranteeOf, PLAIN_ROUNDS } from "../../jobs/traits.ts";
import { PARTITIONS } from "../../privacy/budget/records.ts";
import { uninterrupted } from "../../uninterrupted.ts";
import { alignmentOf as alignmentFor } from "../psi/alignment.ts";
import { comparisonBytes } from "../psi/keyRecords.ts";
import { namedColumns } from "../queries/namedColumns.ts";
import { unfitColumns } from "./columnFit.ts";
import { mpcDisclosure } from "./disclosure.ts";
import { planMpc } from "./plan.ts";
import { presentProgram } from "./presentation.ts";
import type { ProgramChoice } from "./program.ts";
import type { GroupQuery } from "./programs/common/recordGroups.ts";
import { aboveCaps } from "./recordCaps.ts";
import {
	type MpcJob,
	mpcJobHash,
	mpcJobSchema,
	programOf,
	type ResolvedMpcJob,
	requireConsistent,
} from "./specification.ts";
import type { MpcPlan } from "./stagePlan.ts";

/** Programs that train a model. Like other training jobs, they do not count as queries. */
const TRAINING_PROGRAMS: ReadonlySet<string> = new Set([
	"linear_regression",
	"logistic_regression",
	"perceptron",
]);

export const secureMpc: Technique<MpcJob, ResolvedMpcJob, MpcPlan> = {
	name: "secure_mpc",
	title: "Secure MPC",
	schema: mpcJobSchema as never,
	validated: requireConsistent,
	resolved: (spec, own) =>
		spec.data.records === undefined
			? described(spec, own, readsAllFeatures(spec) ? "model" : "statistics")
			: (spec as ResolvedMpcJob),
	hash: mpcJobHash,
	traits: (spec) => {
		const { privacy, program, data } = spec;
		return {
			...PLAIN_ROUNDS,
			rounds: 1,
			run: "mpc",
			sums: "none",
			hidesInputs: true,
			safeguards: ["secure_mpc"],
			isQuery: !TRAINING_PROGRAMS.has(program.name),
			bringsRecords: (peer) => data.from?.includes(peer) ?? true,
			othersCompute: true,
			promise: privacy.mechanism === "none" ? undefined : guaranteeOf(privacy, contributionBoundsOf(privacy)),
			columns: () => (readsAllFeatures(spec) ? undefined : namedColumns(program)),
			conditions: listConditions(program),
			...(spec.data.records === undefined
				? {}
				: {
						alignment: alignmentOf(spec),
						samplesAligned: true,
						comparesKeys: true,
						choices: choicesIn(data, "statistics"),
					}),
			recorded: { privacy, mechanism: privacy.mechanism, model: program },
		};
	},
	disclosure: mpcDisclosure,
	present: presentProgram,
	plan: planMpc,
	jobPlan,
	protocols: {
		names: ["secret_sharing", "garbled_circuits"],
		whenAbsent: "automatic",
		effort: async (spec, who) => (await uninterrupted(() => import("./effort.ts"))).mpcEffort(spec, who),
	},
	unfit: (spec, own) =>
		spec.data.records === undefined
			? (schemaMismatch(spec, own) ?? unfitColumns(spec) ?? aboveCaps(spec, own))
			: otherRecords(spec, own),
	workerTasks: async () => (await import("./workerTasks.ts")).mpcWorkerTasks,
};

/** A training program uses all features unless its job lists some. */
function readsAllFeatures(spec: MpcJob): boolean {
	if (spec.protocol === "garbled_circuits" || "features" in spec.program) return false;
	const { schema } = programOf(spec);
	return schema instanceof z.ZodObject && "features" in schema.shape;
}

function listConditions({ where = [], by = [] }: ProgramChoice & Partial<GroupQuery>) {
	// A survival curve has one dimension instead of a list.
	return [where, by].flat();
}

function alignmentOf({ data, keys }: MpcJob): Alignment {
	return alignmentFor({ data: { ...data, records: data.records ?? 0 }, keys });
}

/** Checks whether the local dataset suits a job over vertically partitioned data. */
function otherRecords(
	spec: MpcJob,
	{ description, trainingRows, heldOutRows }: OwnRecords,
): Unfit | undefined {
	const { set } = spec.data;
	if (description.key === undefined)
		return { code: "mpc.no_key", reason: `dataset ${set} is registered here without a key column` };
	const { fewest, maximumRecords } = alignmentOf(spec);
	const rows = trainingRows + heldOutRows;
	if (rows >= fewest && rows <= maximumRecords) return undefined;
	return {
		code: "mpc.record_count",
		reason: `dataset ${set} has fewer records here than the ${fewest} that the job requires, or may have more than ${maximumRecords} (data.maximumRecords)`,
	};
}

/** The memory per p127 element: its public and hidden parts, products, and copies in transit. */
const BYTES_PER_ELEMENT = 16 * 8;

function jobPlan(spec: ResolvedMpcJob, who: Participation, plan: MpcPlan): JobPlan {
	const { hash, noise, event, extraDelta, elements, libraryBytes = 0, largestTurn } = plan.stage;
	const total = event === undefined ? [] : PARTITIONS.map((partition) => ({ partition, event }));
	return {
		rounds: 1,
		hash: hashFields(
			"althing/mpc-plan/2",
			mpcJobHash(spec),
			encodeCanonical({
				...hashedParticipation(who),
				threshold: plan.threshold,
				circuit: hash,
				sigmas: noise.map(({ sigmaLocal }) => sigmaLocal),
			}),
		),
		planned: plan,
		charges: () => total.map((cost) => ({ ...cost, extraDelta })),
		total,
		slack: extraDelta,
		footprintBytes: ({ rows, columns }) =>
			rows * columns * Float64Array.BYTES_PER_ELEMENT +
			elements * BYTES_PER_ELEMENT +
			libraryBytes +
			(spec.data.records === undefined ? 0 : comparisonBytes(rows, alignmentOf(spec).maximumRecords)),
		messageBytes: 16 * largestTurn,
		passes: { kind: "none", because: "an MPC program needs all records in memory" },
		mechanism: () => ({
			program: spec.program.name,
			noise: noise.map(({ name, sensitivity, sigmaLocal }) => ({ name, sensitivity, sigmaLocal })),
			privacyUnit: spec.privacy.unit ?? "record",
			...contributionBoundsOf(spec.privacy),
		}),
	};
}
