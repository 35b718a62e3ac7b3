/** The charter's smallest cell, and the schema's identifying columns. */
import { expect, it } from "vitest";
import { amendedRules } from "#node/federation/rules/rulesFile.ts";
import { refusalByAmendment } from "#node/jobs/admission/amendedRules.ts";
import { floorViolation } from "#node/jobs/admission/charterFloor.ts";
import { proposedJob } from "#node/jobs/proposedJob.ts";
import { resolveSpecification } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { charter } from "../judging.ts";

const schemaWith = (identifying?: object) =>
	datasetSchemaShape.parse({
		name: "trial",
		label: { kind: "number", column: "cost", bounds: [0, 9] },
		key: "id",
		...(identifying && { identifying }),
		features: {
			scale: "unit",
			columns: {
				smoker: { kind: "yes-no" },
				age: { kind: "number", bounds: [0, 100] },
				born: { kind: "date", bounds: ["1900-01-01", "2030-01-01"] },
			},
		},
	});

const charterWith = (smallestCell?: number) =>
	charter({
		privacyFloor: {
			requireDifferentialPrivacy: false,
			techniques: ["none", "distributed_gaussian"],
			...(smallestCell && { smallestCell }),
		},
	});

function propose(chartersCell: number | undefined, keys: object = {}, description = schemaWith()) {
	const analyses = [{ kind: "table_one", columns: ["smoker"] }];
	const job = {
		name: "a",
		technique: "study",
		data: { set: "trial" },
		privacy: { mechanism: "none" },
		analyses,
	};
	const options = { datasets: { get: () => ({ description }) }, network: {} };
	const { spec } = proposedJob({ ...job, ...keys } as never, charterWith(chartersCell), options as never);
	return resolveSpecification(spec, description);
}

const PRIVATE = { privacy: { mechanism: "distributed_gaussian", epsilon: 1 } };

it("an exact study takes the charter's smallest cell", () => {
	expect(propose(5)).toMatchObject({ smallestCell: 5, revision: 5 });
	expect(propose(5, { smallestCell: 20 })).toMatchObject({ smallestCell: 20 });
	expect(propose(undefined)).not.toHaveProperty("smallestCell");
	expect(propose(5, PRIVATE)).not.toHaveProperty("smallestCell");
});

it.each([
	[5, 5, true],
	[5, 4, false],
	[undefined, 10, true],
	[undefined, 9, false],
	[10, undefined, true],
	[11, undefined, false],
])("a charter's cell of %s and a job's of %s fit: %s", (least, smallestCell, fits) => {
	const spec = propose(undefined, smallestCell ? { smallestCell } : {});
	const violation = floorViolation(spec, charterWith(least).rules.privacyFloor);
	expect(violation?.facts.rule).toBe(fits ? undefined : "privacyFloor.smallestCell");
});

it("a larger cell stops exact studies under way, and no private one", () => {
	const refusalOf = (keys: object) =>
		refusalByAmendment({ spec: propose(5, keys), charter: charterWith(5) }, charterWith(20));
	expect(refusalOf({})?.message).toContain("smallestCell 5 is below the minimum of 20");
	expect(refusalOf(PRIVATE)).toBeUndefined();
});

it("the rule enters a charter only if it matters", () => {
	const head = charterWith();
	expect(head.rules.privacyFloor).not.toHaveProperty("smallestCell");
	expect(amendedRules(head.rules, { privacyFloor: { smallestCell: 10 } })).toEqual(head.rules);
	expect(() => amendedRules(head.rules, { privacyFloor: { smallestCell: 2 } })).toThrow("smallestCell");

	const rules = amendedRules(head.rules, { privacyFloor: { smallestCell: 3 } });
	expect(rules.privacyFloor.smallestCell).toBe(3);
});

it("a schema marks features and the label as identifying", () => {
	const identifying = { smoker: "never", age: 5, born: "year", cost: 0.5 };
	expect(schemaWith(identifying).identifying).toEqual(identifying);
});

it.each([
	[{ id: "never" }, "must name a feature or the label"],
	[{ age: "year" }, "must be the width of a bin"],
	[{ age: 0 }, "identifying"],
	[{ born: 365 }, "must be `month`, `year` or `never`"],
	[{ smoker: 1 }, "only numbers and dates have bins"],
])("refuses identifying: %j", (identifying, message) => {
	expect(() => schemaWith(identifying)).toThrow(message);
});
