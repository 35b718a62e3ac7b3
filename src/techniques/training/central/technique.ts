/**
 * One organization trains a model on its own records, with differential privacy towards everybody who gets the model.
 * The same job file, engine and accounting as `federated_learning`: a sum over one site, which adds all the noise.
 */
import { z } from "zod";
import { encodeCanonical } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import { hashFields } from "../../../../crypto/primitives/hash.ts";
import { summedOver } from "../../../jobs/commonDisclosures.ts";
import { described } from "../../../jobs/describedRecords.ts";
import { ASSUMPTIONS, type Audience } from "../../../jobs/disclosure.ts";
import type { Specification, Technique } from "../../../jobs/technique.ts";
import { jobSpecSchema } from "../job/jobSpec.ts";
import { training } from "../technique.ts";

const NAME = "differential_privacy";

const RECIPIENTS: Audience = { kind: "role", role: "anyone who is given the model or can see the job" };

/** Keys that say something of the others. */
const OF_OTHERS = ["selection", "robustness", "compression", "personalization"] as const;

export interface Federated extends Specification, Partial<Record<(typeof OF_OTHERS)[number], unknown>> {
	readonly training: { readonly rounds: number; readonly schedule?: string };
	readonly privacy: { readonly mechanism: string };
}

/** Its robustness is not filled in: there is nobody to be robust against. */
export const centralTraining = aloneForm(
	{ ...training, resolved: described },
	jobSpecSchema.extend({ technique: z.literal(NAME) }),
);

/**
 * What a technique of `federated_learning` is for one organization.
 * @param schema the technique's own, but for its name
 */
export function aloneForm<Submitted extends Federated, Resolved extends Submitted, Plan>(
	together: Technique<Submitted, Resolved, Plan>,
	schema: z.ZodType<Federated>,
): Technique<Federated, Federated, Plan> {
	/** The same training as everything that trains knows it. */
	const federated = (spec: Federated) => ({ ...spec, technique: together.name }) as Resolved;
	return {
		name: NAME,
		...(together.modelKinds === undefined ? {} : { modelKinds: together.modelKinds }),
		alone: true,
		schema,
		validated(spec, where) {
			const refuse = (message: string): never => {
				throw new AlthingError("job.invalid", `${where}: ${message}`, { where });
			};
			const needless = OF_OTHERS.find((key) => spec[key] !== undefined);
			if (needless !== undefined) refuse(`${needless}: one organization trains alone; leave this key out`);
			const { schedule = "synchronous" } = spec.training;
			if (schedule !== "synchronous")
				refuse(`training.schedule: there is nobody to be ${schedule} with; leave this key out`);
			if (spec.privacy.mechanism === "none")
				refuse("privacy.mechanism: none would train without privacy; choose distributed_gaussian");
			together.validated(federated(spec), where);
			return spec;
		},
		proposed: (spec) => ({ ...(together.proposed?.(federated(spec)) ?? spec), technique: NAME }),
		resolved: (spec, own) => ({ ...together.resolved(federated(spec), own), technique: NAME }),
		hash: (spec) => hashFields("althing/alone-job/1", encodeCanonical(spec as never)),
		traits(spec) {
			// Nobody is sent anything.
			const { requireSafe: _safe, ...traits } = together.traits(federated(spec));
			return { ...traits, run: "alone", sums: "none", joinable: false };
		},
		disclosure(spec) {
			const { items, ...status } = together.disclosure(federated(spec));
			return {
				...status,
				// This organization adds all the noise, and no other member hears of the job.
				items: items.map(({ what, assumes, ...item }) => ({
					...item,
					what: what.replace(`, ${summedOver({})}`, "").replace("global model", "model"),
					to: RECIPIENTS,
					assumes: assumes.filter((assumption) => assumption !== ASSUMPTIONS.fewCorrupt),
				})),
			};
		},
		plan: (spec, who) => together.plan(federated(spec), who),
		jobPlan: (spec, who, plan) => together.jobPlan(federated(spec), who, plan),
		unfit: (spec, own) => together.unfit(federated(spec), own),
		// A site's part is the same, whatever the technique is called.
		workerTasks: together.workerTasks,
	};
}
