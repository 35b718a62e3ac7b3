/** A new study has revision 5. The earlier ones are only read. */
import { expect, it } from "vitest";
import { checkAnyJob, checkSignedJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { GLMS, jobOf } from "./pooledTable.ts";

const FILE = {
	name: "s",
	technique: "study",
	data: { set: "trial" },
	privacy: { mechanism: "none" },
	analyses: [GLMS[0]!],
};
const signed = jobOf(FILE.analyses);
const own = { description: signed.data.description } as Parameters<typeof studies.unfit>[1];

it.each([{}, { revision: 4 }, { revision: 5 }])("signs a job file that has %j with revision 5", (keys) => {
	expect(asProposed(checkAnyJob({ ...FILE, ...keys }))).toMatchObject({ revision: 5 });
});

it.each([1, 2, 3])("refuses a job file with revision %i by name", (revision) => {
	expect(() => checkAnyJob({ ...FILE, revision })).toThrow(
		`revision ${revision} of studies no longer exists. Remove \`revision\``,
	);
});

it.each([{}, { revision: 2 }, { revision: 4 }])(
	"opens a signed study with %j, and takes no part in it",
	(keys) => {
		const { revision: _, ...rest } = signed;
		const stored = resolveSpecification(checkSignedJob({ ...rest, ...keys })) as ResolvedStudyJob;

		expect(stored).toEqual({ ...rest, ...keys });
		expect(studies.unfit(stored, own)?.reason).toContain("current computations (revision 5)");
		expect(studies.unfit(signed, own)?.code).not.toBe("job.invalid");
	},
);

it("opens a signed study whose sums exceed the limit, and takes no part in it", () => {
	const analyses = Array(32).fill({ kind: "model_performance", score: "age", outcome: "Surv(days, status)" });
	const stored = resolveSpecification(checkSignedJob({ ...signed, analyses })) as ResolvedStudyJob;
	expect(studies.unfit(stored, own)?.reason).toContain("Use fewer analyses");
});
