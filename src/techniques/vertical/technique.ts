/** Vertical federated learning with a split model: each organization holds different columns of the same records. */

import { packedSize } from "#crypto/masking/ringPacking.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { keyedGuarantee } from "../../jobs/keyedPersons.ts";
import { choicesIn } from "../../jobs/keys/columnChoices.ts";
import type { OwnRecords, Unfit } from "../../jobs/ownRecords.ts";
import type { Participation } from "../../jobs/participation.ts";
import { type SumPlan, sumBytes } from "../../jobs/sumRounds.ts";
import type { Technique } from "../../jobs/technique.ts";
import { PLAIN_ROUNDS } from "../../jobs/traits.ts";
import { alignmentOf, otherCount } from "../psi/alignment.ts";
import { comparisonBytes } from "../psi/keyRecords.ts";
import { splitModelAnswer } from "./convergence.ts";
import { splitModelDisclosure } from "./disclosure.ts";
import { paidEvents } from "./paidEvents.ts";
import { hasClasses } from "./party.ts";
import { presentSplitModel } from "./presentation.ts";
import { purposeOf, scheduleOf } from "./schedule.ts";
import {
	planVertical,
	totalVerticalCharges,
	type VerticalPlan,
	verticalCharges,
	verticalPlanHash,
	verticalSlack,
} from "./verticalPlan.ts";
import {
	requireConsistent,
	requireMeasurableNorms,
	type VerticalJob,
	verticalJobHash,
	verticalJobSchema,
} from "./verticalSpec.ts";
import { encodeVerticalState } from "./verticalState.ts";

export const verticalLearning: Technique<VerticalJob, VerticalJob, VerticalPlan> = {
	name: "vertical_learning",
	schema: verticalJobSchema,
	validated: requireConsistent,
	resolved: (spec) => spec,
	hash: verticalJobHash,
	traits: (spec) => {
		const { privacy, model } = spec;
		return {
			...PLAIN_ROUNDS,
			rounds: scheduleOf(spec).rounds,
			promise: privacy.mechanism === "none" ? undefined : keyedGuarantee(privacy),
			choices: choicesIn(spec.data, "model"),
			alignment: alignmentOf(spec),
			needsSubmitter: true,
			// The intersection is revealed exactly.
			isExact: true,
			comparesKeys: true,
			requireSafe: () => requireMeasurableNorms(spec),
			answerFrom: (rounds) => splitModelAnswer(spec, rounds),
			// A participant's part never leaves the node, and is updated once per batch.
			siteState: "standing",
			recorded: { privacy, mechanism: privacy.mechanism, model },
		};
	},
	disclosure: splitModelDisclosure,
	present: presentSplitModel,
	plan: planVertical,
	jobPlan: verticalJobPlan,
	unfit,
	workerTasks: async (sites) => (await import("./workerTasks.ts")).verticalWorkerTasks(sites),
};

function verticalJobPlan(spec: VerticalJob, who: Participation, plan: VerticalPlan): SumPlan {
	const { modulusBits, sensitivity, wrapProbability } = plan.encoding;
	return {
		rounds: plan.schedule.rounds,
		length: plan.length,
		modulusBits,
		wrapProbability,
		hash: verticalPlanHash(spec, plan, who),
		planned: plan,
		initialState: (jobId, seed) =>
			encodeVerticalState({ seed: hashFields("althing/vertical-job-seed/1", jobId, seed), activations: [] }),
		charges: (facts) => verticalCharges(spec, plan, who, facts),
		paidParticipations: (charges, holdsLabels) => paidEvents(plan.schedule, charges, holdsLabels),
		total: totalVerticalCharges(spec, plan),
		slack: verticalSlack(spec, plan, who),
		footprintBytes: ({ rows, columns, participants }) =>
			rows * columns * Float64Array.BYTES_PER_ELEMENT +
			sumBytes({ length: plan.length, modulusBits }, participants) +
			comparisonBytes(rows, alignmentOf(spec).maximumRecords),
		messageBytes: packedSize(plan.length, modulusBits),
		passes: {
			kind: "none",
			because: "vertical learning needs its records in the order of the other organizations",
		},
		mechanism: (round) => ({
			sensitivity,
			noiseMultiplier: plan.noiseMultiplier,
			sigmaLocal: plan.sigmaLocal,
			step: purposeOf(plan.schedule, round).kind,
			privacyUnit: ("unit" in spec.privacy && spec.privacy.unit) || "record",
		}),
	};
}

/** Returns why a dataset cannot be used for vertical learning, or undefined if it can. */
export function unfit({ data }: Pick<VerticalJob, "data">, own: OwnRecords): Unfit | undefined {
	const { description, trainingRows, heldOutRows, submitted: holdsLabels } = own;
	if (description.key === undefined)
		return {
			code: "vertical.no_key",
			reason: `dataset ${data.set} is registered here without a key column`,
		};
	const reason = otherCount(data.set, trainingRows + heldOutRows, alignmentOf({ data }));
	if (reason !== undefined) return { code: "vertical.record_count", reason };
	if (holdsLabels && !hasClasses(description, data.classes))
		return {
			code: "vertical.other_classes",
			reason: `dataset ${data.set} does not have the job's classes here, but the submitter must hold the labels`,
		};
	return undefined;
}
