import { expect, it } from "vitest";
import { cohortParams } from "#node/api/data/queries.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";

it("takes derived columns as a list, or keyed by name as in a job file", () => {
	const columnsOf = (given: unknown) =>
		derivationKeys.parse({ derive: cohortParams.derive.parse(given) }).derive;
	const listed = [
		{ name: "old", expression: "age > 80" },
		{ name: "frail", expression: "old and weight < 50" },
	];
	const keyed = Object.fromEntries(listed.map(({ name, ...column }) => [name, column]));
	expect([columnsOf(listed), columnsOf(keyed)]).toEqual([listed, listed]);
	expect(cohortParams.derive.safeParse("age > 80").success).toBe(false);
});
