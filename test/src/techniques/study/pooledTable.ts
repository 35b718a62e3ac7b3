/** The table of test/vectors/study/pooled.py at four sites, with its schema and jobs as users write them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { onTestFinished } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { recordsIn, unread } from "#test/node/data/reading.ts";

export const vector = (name: string) =>
	readFileSync(new URL(`../../../vectors/study/${name}`, import.meta.url));
export const POOLED = JSON.parse(String(vector("pooled.json")));
export const [HEADER, ...LINES] = String(gunzipSync(vector("pooled.csv.gz")))
	.trim()
	.split("\n");
const ORGANIZATIONS = ["a", "b", "c", "d"];
const WHO = {
	participants: 4,
	minimumSurvivors: 4,
	corruption: 0,
	organizations: ORGANIZATIONS,
};
const DATE = { kind: "date", bounds: ["2019-01-01", "2035-01-01"] };
const COLUMNS = {
	age: { kind: "number", bounds: [0, 120], missing: 60 },
	stage: { kind: "category", values: ["I", "II", "III", "IV"], missingValues: ["unknown"] },
	smoker: { kind: "yes-no", missing: "no" },
	start: DATE,
	stop: DATE,
	visits: { kind: "number", bounds: [0, 1000] },
	w: { kind: "number", bounds: [0, 10] },
};
const DERIVE = {
	days: { expression: "stop - start", bounds: [0, 5000] },
	coded: { expression: "if(status == 'dead', 2, 1)", bounds: [1, 2] },
};
export const TERMS = "~ age + stage + smoker";
export const GLMS = [
	{ kind: "glm", family: "binomial", formula: `status ${TERMS}` },
	{ kind: "glm", family: "poisson", formula: `visits ${TERMS}`, offset: "log(days)", weights: "w" },
	{ kind: "glm", family: "gaussian", formula: `log(days) ${TERMS}`, weights: "w" },
];
export const CURVES = { kind: "kaplan_meier", time: "days", event: "status", by: "smoker" };

export function jobOf(
	analyses: readonly object[],
	keys: object = {},
	patient: object = { ignore: ["patient"] },
) {
	const schema = datasetSchemaShape.parse({
		name: "trial",
		label: { kind: "class", column: "status", classes: ["dead", "alive"] },
		features: { scale: "unit", columns: COLUMNS },
		...patient,
	});
	const data = { set: "trial", derive: DERIVE };
	const job = checkAnyJob({
		name: "s",
		technique: "study",
		data,
		privacy: { mechanism: "none" },
		analyses,
		...keys,
	});
	return resolveSpecification(asProposed(job), schema) as ResolvedStudyJob;
}

export function planOf(spec: ResolvedStudyJob, largestSize = 128): SumPlan {
	const who = { ...WHO, largestSize };
	return studies.jobPlan(spec, who, studies.plan(spec, who)) as SumPlan;
}

export function recordsOfSites(spec: ResolvedStudyJob, [header, ...lines] = [HEADER, ...LINES]) {
	const rows = lines.length / ORGANIZATIONS.length;
	const folder = mkdtempSync(join(tmpdir(), "althing-study-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const parts = ORGANIZATIONS.map((name, index) => {
		const path = join(folder, `${name}.csv`);
		writeFileSync(path, [header, ...lines.slice(rows * index, rows * (index + 1))].join("\n"));
		return recordsIn(unread(path), spec.data.description);
	});
	return Promise.all(parts);
}
