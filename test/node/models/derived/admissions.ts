/** A hospital table, and jobs that derive columns from it. */
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { type DatasetSchema, registeredSchemaShape } from "#src/data/schema.ts";

const admissions = registeredSchemaShape.parse({
	name: "admissions",
	person: "patient",
	label: { kind: "class", column: "outcome", classes: ["home", "moved", "other"], otherwise: "other" },
	features: {
		scale: "symmetric",
		columns: {
			age: { kind: "number", bounds: [0, 110] },
			sex: { kind: "category", values: ["F", "M"] },
			ward: { kind: "category", values: ["cardiology", "icu", "surgery"] },
			weight_kg: { kind: "number", bounds: [0, 250], missing: 75, missingValues: [-99.9] },
			height_m: { kind: "number", bounds: [0, 2.5], missing: 1.7 },
			severity: { kind: "number", bounds: [0, 4] },
			smoker: { kind: "yes-no", missing: "no" },
			admitted: { kind: "date", bounds: ["2015-01-01", "2030-12-31"], missing: "2020-01-01" },
		},
	},
});

export function derived(keys: object): DatasetSchema {
	return effectiveSchema(admissions, derivationKeys.parse(keys), "model");
}

export const BMI_JOB = derived({
	where: "age > 50 and ward in ('cardiology', 'icu')",
	derive: {
		bmi: { expression: "weight_kg / (height_m * height_m)", bounds: [10, 70] },
		ill: { expression: "severity > 0" },
	},
	label: "ill",
	features: ["age", "sex", "bmi"],
});

/** Every kind of column as a source and as a result. Its features read the registered label. */
export const WIDE_JOB = derived({
	derive: {
		tall: { expression: "height_m > 1.7" },
		band: { expression: "bin(age, 18, 65.1)" },
		unit: {
			expression: "case when ward is null then 'unknown' when ward = 'icu' then 'acute' else ward end",
		},
		due: { expression: "admitted + 30", bounds: ["2015-01-01", "2030-12-31"] },
		month: { expression: "month(due)", bounds: [1, 12] },
		huge: { expression: "-power(weight_kg, 30)", bounds: [-1, 1] },
		stamp: { expression: "1700000000 + age", bounds: [1_700_000_000, 1_700_000_110] },
		risk: { expression: "tall and not smoker or outcome = 'other'" },
		one: { expression: "1", bounds: [0, 2] },
	},
	label: "severity",
	features: ["risk", "band", "unit", "due", "month", "huge", "one", "outcome", "smoker", "tall", "stamp"],
});

/** Nulls, a missing-value code, division by zero, unlisted categories, thresholds and values out of bounds. */
export const TABLE = [
	"patient,age,sex,ward,weight_kg,height_m,severity,smoker,admitted,outcome",
	"p1,60,F,icu,81,1.8,1,no,2024-01-30,home",
	"p2,65.1,M,cardiology,,1.7,0,yes,2023-01-30,moved",
	"p3,50,X,icu,70,0,2,,,died",
	"p4,65.09999999,,oncology,-99.9,1.70000001,0,no,1999-12-31,NA",
	"p5,130,f,,400,0.5,3,NA,2040-06-01,other",
	"p6,17,M,NA,0,0,0,no,2020-12-02,HOME",
	"p7,51,F,Cardiology,20,,4,no,2019-02-28,home",
].join("\n");
