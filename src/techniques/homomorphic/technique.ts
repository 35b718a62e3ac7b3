/** The `homomorphic_encryption` technique: a regression between two organizations, or sums over many. */

import { z } from "zod";
import type { Disclosure } from "../../jobs/disclosure.ts";
import type { Specification } from "../../jobs/specification.ts";
import type { Technique } from "../../jobs/technique.ts";
import { parseWithin } from "../../yaml/issues.ts";
import { encryptedRegressions } from "./regression/technique.ts";
import { encryptedSums } from "./sums/technique.ts";

/** Distinguishes the two forms: a regression has `model`, and sums have `program`. */
function formOf(spec: object): Technique {
	return ("program" in spec ? encryptedSums : encryptedRegressions) as never;
}

const schema = z.looseObject({}).transform((job, context) => parseWithin(job, formOf(job).schema, context));

export const homomorphicEncryption: Technique = {
	name: "homomorphic_encryption",
	schema: schema as z.ZodType<Specification>,
	forms: { sums: encryptedSums.schema, regression: encryptedRegressions.schema },
	validated: (spec, where) => formOf(spec).validated(spec, where),
	resolved: (spec, own) => formOf(spec).resolved(spec, own),
	hash: (spec) => formOf(spec).hash(spec),
	traits: (spec) => formOf(spec).traits(spec),
	disclosure: (spec) => formOf(spec).disclosure?.(spec) as Disclosure,
	present: (spec, outcome) => formOf(spec).present?.(spec, outcome) ?? {},
	plan: (spec, who) => formOf(spec).plan(spec, who),
	jobPlan: (spec, who, plan) => formOf(spec).jobPlan(spec, who, plan),
	unfit: (spec, own) => formOf(spec).unfit(spec, own),
	workerTasks: async () => (await import("./workerTasks.ts")).homomorphicWorkerTasks,
};
