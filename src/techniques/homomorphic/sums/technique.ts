/** Encrypted sums: MPC programs that only add, evaluated under threshold homomorphic encryption. */

import { LIBRARY_BYTES } from "#crypto/homomorphic/seal.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { Technique } from "#src/jobs/technique.ts";
import { secureMpc } from "../../mpc/technique.ts";
import { sumsDisclosure } from "./disclosure.ts";
import { planSums, type SumsPlan } from "./plan.ts";
import { type ResolvedSumsJob, requireOpenable, type SumsJob, sumsJobSchema } from "./specification.ts";

export const encryptedSums: Technique<SumsJob, ResolvedSumsJob, SumsPlan> = {
	...(secureMpc as never as Technique<SumsJob, ResolvedSumsJob, SumsPlan>),
	name: "homomorphic_encryption",
	schema: sumsJobSchema as never,
	validated: requireOpenable,
	traits: (spec) => ({
		...secureMpc.traits(spec),
		safeguards: ["homomorphic_encryption"],
		samplesAligned: false,
	}),
	disclosure: sumsDisclosure,
	plan: planSums,
	jobPlan: (spec, who, plan) => {
		const planned = secureMpc.jobPlan(spec, who, plan);
		return {
			...planned,
			hash: hashFields("althing/encrypted-sums-plan/1", planned.hash),
			// All parties' messages, both raw and decoded.
			footprintBytes: ({ rows, columns, participants }) =>
				Float64Array.BYTES_PER_ELEMENT * rows * columns +
				LIBRARY_BYTES +
				3 * participants * plan.messageBytes,
			messageBytes: plan.messageBytes,
			passes: { kind: "none", because: "an encrypted sum needs all records in memory" },
		};
	},
};
