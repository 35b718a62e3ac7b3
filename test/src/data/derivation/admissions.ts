/** A registered schema with every kind of column, and keys that use all of them. */
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";

export const ADMISSIONS = registeredSchemaShape.parse({
	name: "admissions",
	key: "visit",
	ignore: ["notes"],
	label: { kind: "class", column: "severity", classes: [0, 1, 2] },
	features: {
		scale: "symmetric",
		columns: {
			age: { kind: "number", bounds: [0, 100] },
			sex: { kind: "category", values: ["F", "M"] },
			ward: { kind: "category", values: ["cardiology", "icu", "surgery"] },
			weight_kg: { kind: "number", bounds: [30, 200], missing: 70 },
			height_m: { kind: "number", bounds: [1, 2.2] },
			admitted: { kind: "date", bounds: ["2020-01-01", "2026-12-31"] },
		},
	},
});

export const COHORT = derivationKeys.parse({
	where: "age > 50 and ward in ('cardiology', 'icu')",
	derive: {
		bmi: { expression: "weight_kg / (height_m * height_m)", bounds: [10, 70] },
		ill: { expression: "severity > 0" },
	},
	label: "ill",
	features: ["age", "sex", "bmi"],
});
