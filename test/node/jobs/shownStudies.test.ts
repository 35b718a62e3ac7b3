/** What the node remembers of the studies that it has shown. The gate's own tests search them for a patient. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openStore } from "#node/store/index.ts";
import type { AnalysisResult, StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { certify } from "../../src/techniques/study/gate/fetching.ts";
import { generateCohort } from "../../src/techniques/study/gate/patients.ts";
import { ShowingNode } from "../../src/techniques/study/gate/showingNode.ts";
import { jobOf, schemaOf } from "../../src/techniques/study/trial/trying.ts";

const TABLE = generateCohort(1, { count: 1, died: 1 });

function fitCox(terms: string): [ResolvedStudyJob, StudyAnswer] {
	const analyses = [{ kind: "cox", formula: `Surv(days, died) ~ ${terms}` }];
	const job = jobOf(schemaOf(TABLE), { analyses });
	return [{ ...job, data: { ...job.data, set: "t" } }, certify(job, TABLE)];
}

const [CRUDE, ADJUSTED] = [fitCox("age"), fitCox("age + bmi")];

function isRounded({ warnings = [] }: StudyAnswer): boolean {
	return warnings.some(({ code }) => code === "study.rounded_fit");
}

it("shows each study as it did before a restart, and still compares new ones with it", async () => {
	const options = { directory: await mkdtemp(join(tmpdir(), "althing-shown-")), key: new Uint8Array(32) };
	let store = await openStore(options);
	onTestFinished(async () => {
		await store.close();
		await rm(options.directory, { recursive: true });
	});
	const node = await new ShowingNode().start(store);
	const first = node.complete(...CRUDE);
	const before = [await node.show(first)];
	const second = node.complete(...ADJUSTED);
	before.push(await node.show(second));
	expect(before.map(isRounded)).toEqual([false, true]);

	await store.close();
	store = await openStore(options);
	await node.start(store);
	expect([await node.show(second), await node.show(first)]).toEqual(before.toReversed());
	expect(await node.show(node.complete(...ADJUSTED))).toEqual(before[1]);
	expect(node.opened).toHaveLength(3);
});

it("takes studies in the order of their proposal, whichever is read first", async () => {
	const node = await new ShowingNode().start();
	const ids = [node.complete(...CRUDE), node.complete(...ADJUSTED)];
	const shown = await Promise.all(ids.toReversed().map((id) => node.show(id)));
	expect(shown.map(isRounded)).toEqual([true, false]);
});

it.each([
	["renamed", true],
	["other", false],
])("compares a study of the dataset %s only if it has the same records", async (set, expected) => {
	const [node, [job, answer]] = [await new ShowingNode().start(), ADJUSTED];
	node.complete(...CRUDE);
	expect(isRounded(await node.show(node.complete({ ...job, data: { ...job.data, set } }, answer)))).toBe(
		expected,
	);
});

it("leaves the studies of an earlier version exact, and compares new ones with them", async () => {
	const node = await new ShowingNode().start();
	const ids = [CRUDE, ADJUSTED].map(([job, answer]) => node.complete({ ...job, revision: 4 }, answer));
	ids.push(node.complete(...fitCox("age + cd4")));
	expect((await Promise.all(ids.map((id) => node.show(id)))).map(isRounded)).toEqual([false, false, true]);
});

it.each(["damaged", "set aside"])(
	"rounds the studies after one that is %s, and no earlier one",
	async (fault) => {
		const node = await new ShowingNode().start();
		const first = node.complete(...fitCox("cd4 + bmi"));
		const summary = {
			technique: "study",
			dataset: "t",
			state: "completed",
			createdAt: new Date(0).toISOString(),
		};
		if (fault === "damaged") node.complete(CRUDE[0], {} as StudyAnswer);
		else node.setAside.push({ ...summary, id: "0".repeat(11).padEnd(64, "2") });

		const { analyses } = await node.show(node.complete(...ADJUSTED));
		expect(analyses[0]).toMatchObject({ events: null, bounds: { events: "*", size: "359" } });
		expect((analyses[0] as AnalysisResult).warnings.at(-1)!.message).toContain(
			"cannot read job 000000000002",
		);
		expect(node.errors).toHaveLength(Number(fault === "damaged"));
		expect(isRounded(await node.show(first))).toBe(false);
	},
);

it("gives no exact size, events or means after a study that it cannot read", async () => {
	const node = await new ShowingNode().start();
	node.complete(CRUDE[0], {} as StudyAnswer);
	const analyses = [{ kind: "table_one", by: "obese", columns: ["age", "died"] }, ...ADJUSTED[0].analyses];
	const job = jobOf(schemaOf(TABLE), { analyses });
	const shown = await node.show(node.complete(job, certify(job, TABLE)));
	expect(shown.analyses).toMatchObject([
		{ bounds: { size: "351–368" }, warnings: [{ code: "study.rounded_table" }] },
		{ bounds: { size: "351–368" }, events: null },
	]);
});

it("opens each of hundreds of studies once", async () => {
	const node = await new ShowingNode().start();
	const [job, answer] = CRUDE;
	for (let at = 0; at < 300; at++) {
		const analyses = [{ ...job.analyses[0]!, name: `model${at}` }];
		node.complete({ ...job, analyses }, answer);
	}
	for (const study of [ADJUSTED, CRUDE])
		expect(isRounded(await node.show(node.complete(...study)))).toBe(study === ADJUSTED);
	expect(node.opened).toHaveLength(302);
});
