/** A modified submitter can sign the keys that select rows, and leave out `revision`. */
import { expect, it } from "vitest";
import { checkSignedJob, resolveSpecification } from "#src/catalog/specification.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import type { TableOne } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { jobOf, planOf, recordsOfSites } from "../pooledTable.ts";
import { runStudy } from "../wholeStudy.ts";

async function recordsIn(spec: ResolvedStudyJob) {
	const { analyses } = await runStudy(spec, planOf(spec), await recordsOfSites(spec));
	return (analyses[0] as TableOne).records;
}

it.each([{ where: "age > 60" }, { onePerPerson: { first: "start" } }])(
	"selects the same rows without a revision: %o",
	async (keys) => {
		const revised = jobOf([{ kind: "table_one", columns: ["smoker"], ...keys }], {}, { person: "patient" });
		const { revision: _, ...signed } = revised;
		const spec = resolveSpecification(checkSignedJob(signed)) as ResolvedStudyJob;

		expect(await recordsIn(spec)).toBe(await recordsIn(revised));
		expect(disclosureOf(spec)).toEqual(disclosureOf({ ...revised, revision: 2 } as ResolvedStudyJob));
	},
);
