/** What a job of boosted splines may ask of the members, and what it tells them. */
import { describe, expect, it } from "vitest";
import { plainDisclosure } from "#src/catalog/plainDisclosure.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { ASSUMPTIONS } from "#src/jobs/disclosure.ts";
import { protectionsOf } from "#src/jobs/traits.ts";

const columns = {
	age: { kind: "number", bounds: [0, 110], missing: 50, unreadable: "missing" },
	stage: { kind: "category", values: ["I", "II", "III"] },
	ill: { kind: "category", values: ["no", "yes"] },
};
const OPEN = { name: "clinic", features: { scale: "symmetric", columns } };

function resolveJob(keys: object, data: object = { label: "ill" }, schema: object = OPEN) {
	const job = {
		...keys,
		data: { set: "clinic", ...data },
		model: { kind: "boosted_splines" },
		privacy: { mechanism: "none" },
	};
	return resolveSpecification(asProposed(checkAnyJob(job)), datasetSchemaShape.parse(schema));
}

it.each([{ label: "ill" }, { time: "age", event: "ill", horizons: [70] }])(
	"takes files to predict %o",
	(data) => expect(traitsOf(resolveJob({ takesFile: {} }, data)).takesFile).toBe(true),
);

it.each([
	// A member registers its file under the schema's name, and would replace its own dataset of that name.
	["the name of the dataset", {}, { name: "oncology" }],
	["without a cohort", { where: "age > 100" }, {}],
	["derived columns", { derive: { old: { expression: "age > 100" } } }, {}],
	["at most a person", {}, { key: "id" }],
])("refuses to take files, and names what it needs: %s", (lack, data, schema) => {
	const resolveWith = (keys: object) => resolveJob(keys, { label: "ill", ...data }, { ...OPEN, ...schema });
	expect(() => resolveWith({})).not.toThrow();
	expect(() => resolveWith({ takesFile: {} })).toThrow(lack);
});

it("states what the smallest cell does not protect, together and alone", () => {
	const findItem = (id: string, keys: object, label: string) =>
		disclosureOf(resolveJob(keys, { label })).items.find((item) => item.id === id)!;
	expect(findItem("training_sums", {}, "ill").details?.join()).toMatch(
		/difference between their sums.*hashed values/,
	);

	const together = findItem("model", {}, "ill");
	expect(together.assumes).toContain(ASSUMPTIONS.noFalseTotals);
	expect(together.details?.at(-1)).toMatch(/differences between the two.*single record/);

	const alone = findItem("aggregate", { technique: "local_training" }, "stage");
	expect(alone.assumes).toEqual([]);
	expect(alone.details?.at(-1)).toContain("a class of the label may be rarer");
	for (const { what } of [together, alone]) expect(what).toContain("whether a record was used");
});

describe("a job that leaves out each site", () => {
	const spec = resolveJob({ leaveSitesOut: true });

	it("tells the approver that it reveals each organization's own totals and scores", () => {
		const { items } = disclosureOf(spec);
		expect(items.find(({ id }) => id === "training_sums")?.what).toContain("each organization's own");
		expect(JSON.stringify(items)).not.toContain("do not say which organization");
		expect(plainDisclosure(spec, 1).exact).toMatch(/own totals.*own test scores/);
		expect(plainDisclosure(resolveJob({}), 1).exact).not.toContain("organization's own");
	});

	it("is not recorded as protected by secure aggregation, so no report claims the minimum cohort for it", () => {
		expect(protectionsOf(traitsOf(spec)).secureAggregation).toBe(false);
		expect(protectionsOf(traitsOf(resolveJob({}))).secureAggregation).toBe(true);
	});

	it("takes ten members, and refuses eleven or one organization alone", () => {
		expect(() => traitsOf(spec).requireSafe!(10)).not.toThrow();
		expect(() => traitsOf(spec).requireSafe!(11)).toThrow("at most 10 members");
		expect(() => resolveJob({ leaveSitesOut: true, technique: "local_training" })).toThrow("leaveSitesOut");
	});
});
