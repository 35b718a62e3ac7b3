/** The job form in a federation of three, with the node's own parser behind it. */
import { signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { checkJobFile } from "../../node/jobs/status/jobCheck.ts";
import { checkAnyJob, parseAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import type { Typed } from "../../web/pages/newJob/fields.ts";
import { formOf } from "../../web/pages/newJob/form.ts";
import { placeProblem } from "../../web/pages/newJob/problems.ts";
import type { Member, Surroundings } from "../../web/pages/newJob/surroundings.ts";

export const MEMBERS: readonly Member[] = ["North", "South", "West"].map((organization, at) => ({
	peer: signingKeyFromSeed(new Uint8Array(32).fill(at)).peer,
	organization,
	lacks: [],
}));

export function surroundingsOf(schema: DatasetSchema): Surroundings {
	const { name, features } = schema;
	const header = columnsOf(features).map((column) => column.name);
	return { dataset: { name, schema, header }, datasets: new Map([[name, name]]), members: MEMBERS };
}

export function resolvedJob(schema: DatasetSchema, typed: Typed) {
	return resolveSpecification(parseAnyJob(formOf(surroundingsOf(schema), typed).file, "form"), schema);
}

/** Returns the problems that the node finds without its policy and budget, at their places in the form. */
export async function problemsIn(schema: DatasetSchema, typed: Typed) {
	const { file, groups } = formOf(surroundingsOf(schema), typed);
	const { problems } = await checkJobFile(file, async (spec) => {
		traitsOf(resolveSpecification(checkAnyJob(spec), schema)).model?.parameters();
		return { problems: [] };
	});
	return problems.map((problem) => placeProblem(problem, groups));
}
