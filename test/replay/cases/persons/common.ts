/** What the cases share whose unit of privacy is the person. Their tables have 1 to 200 rows for each. */
import { type Case, type CaseOptions, caseOf, type JobFile, jobCase, merged } from "../case.ts";
import { clinic, type Tables, withPersons } from "../tables.ts";

const classes = withPersons(clinic());
export const streamed = withPersons(clinic("class", { stream: true }));

export const ALONE = { members: 1 };
export const budget = { epsilon: 4, delta: 1e-6, unit: "person" } as const;
export const shared = { mechanism: "distributed_gaussian", ...budget };
export const own = { mechanism: "site_gaussian", ...budget };

/** A cap counts persons. Every table has fewer of them, and many more rows. */
export const CAPPED = { maximumRecordsPerSite: 200 };

export const job = (technique: string, keys: JobFile, set = "clinic") =>
	merged({ name: "audited", technique, data: { set } }, keys);

export function personCase(
	name: string,
	file: Parameters<typeof jobCase>[2],
	options?: CaseOptions,
	tables: Tables = classes,
): Case {
	return jobCase(`person/${name}`, tables, file, { mustMove: true, ...options });
}

export function actingCase(
	name: string,
	act: Case["act"],
	options?: CaseOptions,
	tables: Tables = classes,
): Case {
	return caseOf(`person/${name}`, tables, act, { mustMove: true, ...options });
}

export const TWO_SITES = { sites: 2 } as const;
export const twice = { sitesPerPerson: 2 };
/** Noise that is sized for dropouts would hide a loss above the promise. */
export const NO_DROPOUTS = { aggregation: { minimumSurvivors: 3 } };

/** Only the added person's rows divide by zero, in a feature and in the label. */
const divisor = "(case when abs(age) > 1000 and smoker then 0 else 2 end)";
const derive = [
	{ name: "huge", expression: "age * age", bounds: [0, 10_000] },
	{ name: "half", expression: `age / ${divisor}`, bounds: [0, 55] },
	{ name: "old", expression: `coalesce(age / ${divisor}, 50) > 30` },
];
export const DIVIDING = { data: { derive, label: "old", features: ["ward", "huge", "half"] } };
/** Only the added person is in this cohort. */
export const WHOLE_COHORT = { data: { where: "abs(age) > 1000", derive, label: "old" } };
