/** Vertical trees: labels are randomized once, each organization boosts private trees on its columns, and scores add up. */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { keyedGuarantee } from "#src/jobs/keyedPersons.ts";
import { choicesIn } from "#src/jobs/keys/columnChoices.ts";
import { hashedParticipation, type Participation } from "#src/jobs/participation.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import type { Technique } from "#src/jobs/technique.ts";
import { PLAIN_ROUNDS } from "#src/jobs/traits.ts";
import { alignmentOf } from "../../psi/alignment.ts";
import { comparisonBytes } from "../../psi/keyRecords.ts";
import { ALIGNMENT_LENGTH } from "../alignment.ts";
import { verticalTreesDisclosure } from "./disclosure.ts";
import { initialState, modelIn } from "./globalState.ts";
import { DRAWN, planVerticalTrees, type VerticalTreesPlan, verticalTreesCharges } from "./plan.ts";
import { presentVerticalTrees } from "./presentation.ts";
import { frameBytes } from "./publication.ts";
import {
	requireConsistent,
	roundsOf,
	type VerticalTreesJob,
	verticalTreesHash,
	verticalTreesSchema,
} from "./specification.ts";
import { unfitForTrees } from "./unfit.ts";

export const verticalTrees: Technique<VerticalTreesJob, VerticalTreesJob, VerticalTreesPlan> = {
	name: "vertical_learning",
	modelKinds: ["boosted_trees"],
	schema: verticalTreesSchema,
	validated: requireConsistent,
	resolved: (spec) => spec,
	hash: verticalTreesHash,
	traits: (spec) => {
		const { privacy, model } = spec;
		const { mechanism } = privacy;
		return {
			...PLAIN_ROUNDS,
			rounds: roundsOf(spec),
			promise: keyedGuarantee(privacy),
			choices: choicesIn(spec.data, "model"),
			alignment: alignmentOf(spec),
			needsSubmitter: true,
			// The intersection is revealed exactly.
			isExact: true,
			comparesKeys: true,
			showsContributions: true,
			// The epsilon pays for one draw, so that draw is kept even if its round is lost.
			siteState: "standing",
			recorded: { privacy, mechanism, model },
		};
	},
	disclosure: verticalTreesDisclosure,
	present: presentVerticalTrees,
	partedModel: async ({ spec, answer }) => (await import("./scoring.ts")).partedTrees(spec, answer),
	plan: planVerticalTrees,
	jobPlan,
	unfit: unfitForTrees,
	workerTasks: async () => (await import("./workerTasks.ts")).verticalTreesTasks,
};

/** The bytes per cell: its code as read, a copy in the aligned order, and its bin. */
const CELL_BYTES = 18;
/** For each record and class: scores, gradients, and lists of the records in nodes. */
const BOOSTING_BYTES = 32;
/** A frame is held on arrival, in the state before a round, and in the state after it. */
const FRAME_COPIES = 3;

function jobPlan(spec: VerticalTreesJob, who: Participation, plan: VerticalTreesPlan): SumPlan {
	const publicBytes = frameBytes(spec);
	const { records, classes } = spec.data;
	const whole = verticalTreesCharges(spec, plan, { level: DRAWN.labelsAndTrees, samplerDistance: 0 });
	return {
		rounds: roundsOf(spec),
		length: ALIGNMENT_LENGTH,
		modulusBits: 32,
		wrapProbability: 0,
		publicBytes,
		hash: hashFields(
			"althing/vertical-trees-plan/1",
			verticalTreesHash(spec),
			encodeCanonical({ ...hashedParticipation(who), ...plan }),
		),
		planned: plan,
		initialState,
		answer: (state) => modelIn(spec, plan, state),
		charges: (facts) => verticalTreesCharges(spec, plan, facts),
		total: whole.map(({ partition, event }) => ({ partition, event })),
		footprintBytes: ({ rows, columns, participants }) =>
			rows * columns * CELL_BYTES +
			records * classes.length * BOOSTING_BYTES +
			participants * publicBytes * FRAME_COPIES +
			comparisonBytes(rows, alignmentOf(spec).maximumRecords),
		// The global state, which contains the labels once.
		messageBytes: who.participants * (publicBytes - records) + records,
		passes: {
			kind: "none",
			because: "vertical trees need their records in the order of the other organizations",
		},
		mechanism: () => ({ ...plan, privacyUnit: spec.privacy.unit ?? "record" }),
	};
}
