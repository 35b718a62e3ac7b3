/**
 * Central differential privacy: one organization trains on its own records, and the guarantee holds against
 * anyone who receives the model. It uses the job file, engine and accounting of `federated_learning`, with a
 * single participant that adds all the noise.
 */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { summedOver } from "#src/jobs/commonDisclosures.ts";
import { ASSUMPTIONS, type Audience } from "#src/jobs/disclosure.ts";
import { described } from "#src/jobs/keys/describedRecords.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { Technique } from "#src/jobs/technique.ts";
import { jobSpecSchema } from "../job/jobSchema.ts";
import { withUntunedSettings } from "../job/untunedJob.ts";
import { training } from "../technique.ts";

const NAME = "differential_privacy";

const RECIPIENTS: Audience = { kind: "role", role: "anyone who is given the model or can see the job" };

/** Keys that only make sense with other participants. */
export const OF_OTHERS = ["selection", "robustness", "compression", "personalization"] as const;

export interface Federated extends Specification, Partial<Record<(typeof OF_OTHERS)[number], unknown>> {
	readonly training: { readonly rounds: number; readonly schedule?: string };
	readonly privacy: { readonly mechanism: string };
}

/** The default robustness is not filled in, because there are no other participants. */
export const centralTraining = centralForm(
	{ ...training, resolved: described },
	withUntunedSettings(jobSpecSchema.extend({ technique: z.literal(NAME) })),
);

/**
 * Derives the single-organization form of a `federated_learning` technique.
 * @param schema the technique's schema with the name replaced
 * @param name that name. Under the default one, a job must have differential privacy
 */
export function centralForm<Submitted extends Federated, Resolved extends Submitted, Plan>(
	together: Technique<Submitted, Resolved, Plan>,
	schema: z.ZodType<Federated>,
	name: string = NAME,
): Technique<Federated, Federated, Plan> {
	/** The same job under the name that the training code knows. */
	const federated = (spec: Federated) => ({ ...spec, technique: together.name }) as Resolved;
	return {
		name,
		...(together.modelKinds === undefined || name !== NAME ? {} : { modelKinds: together.modelKinds }),
		alone: true,
		title: "Single-organization training",
		trains: true,
		tracked: true,
		schema,
		validated(spec, where) {
			const refuse = (message: string): never => {
				throw new AlthingError("job.invalid", `${where}: ${message}`, { where });
			};
			const needless = OF_OTHERS.find((key) => spec[key] !== undefined);
			if (needless !== undefined)
				refuse(`${needless} does not apply when one organization trains alone. Remove this key.`);
			const { schedule = "synchronous" } = spec.training;
			if (schedule !== "synchronous")
				refuse(
					`training.schedule ${schedule} does not apply when one organization trains alone. Remove this key.`,
				);
			if (name === NAME && spec.privacy.mechanism === "none")
				refuse(
					"privacy.mechanism none would train without privacy. Use distributed_gaussian, or technique local_training without a model.",
				);
			together.validated(federated(spec), where);
			return spec;
		},
		refuseRemovedOptions: (spec, where) => together.refuseRemovedOptions?.(federated(spec), where),
		proposed: (spec) => ({
			...(together.proposed?.(federated(spec)) ?? spec),
			technique: name,
		}),
		resolved: (spec, own) => ({ ...together.resolved(federated(spec), own), technique: name }),
		hash: (spec) => hashFields("althing/alone-job/1", encodeCanonical(spec as never)),
		traits(spec) {
			// Nothing is sent to other members.
			const { requireSafe: _safe, ...traits } = together.traits(federated(spec));
			return { ...traits, run: "alone", sums: "none", joinable: false };
		},
		disclosure(spec) {
			const { items, ...status } = together.disclosure(federated(spec));
			return {
				...status,
				// This organization adds all the noise, and no other member learns of the job.
				items: items.map(({ what, assumes, ...item }) => ({
					...item,
					what: what.replace(`, ${summedOver({})}`, "").replace("global model", "model"),
					to: RECIPIENTS,
					assumes: assumes.filter((assumption) => assumption !== ASSUMPTIONS.fewCorrupt),
				})),
			};
		},
		present: (spec, outcome) => together.present?.(federated(spec), outcome) ?? {},
		plan: (spec, who) => together.plan(federated(spec), who),
		jobPlan: (spec, who, plan) => together.jobPlan(federated(spec), who, plan),
		unfit: (spec, own) => together.unfit(federated(spec), own),
		// The local work is the same under either name.
		workerTasks: together.workerTasks,
	};
}
