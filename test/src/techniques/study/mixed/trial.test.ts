import { expect, it } from "vitest";
import { jobOf, schemaOf, TABLES, tryOn } from "../trial/trying.ts";

const records = TABLES.pbc!;
const findingsOf = async (...formulas: string[]) => {
	const analyses = formulas.map((formula) => ({ kind: "glm", formula }));
	return (await tryOn(records, jobOf(schemaOf(records), { analyses }))).findings;
};

it.each(["(1 | site)", "strata(site())"])("the local trial tests the other terms beside %s", async (term) => {
	const ordinary = `bili ~ albumin + ${term}`;
	const aimed = `bili ~ I(albumin * (age != ${records.age![5]})) + ${term}`;

	expect(await findingsOf(ordinary)).toEqual([]);
	expect((await findingsOf(ordinary, aimed)).join()).toMatch(/differ/);
});
