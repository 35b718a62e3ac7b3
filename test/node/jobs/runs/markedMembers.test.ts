/** Hospitals beside members that the charter marks as holding no records. The hospitals are the first nodes. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ComputingNodes } from "./computingNodes.ts";
import { QUERY, REGRESSION, ROWS, STUDY, schema, TRAINING, WAIT, writeTable } from "./wardJobs.ts";

const CENTRES = ["Institute", "Sponsor"];
const OF_TWO = { minimumCohort: 2, sumsOfTwo: true };

interface Layout {
	readonly hospitals: number;
	readonly centres: number;
	readonly rules?: object;
	/** Whether the centres have registered the dataset too. */
	readonly areStocked?: boolean;
	/** Whether the hospitals' tables have a key column. */
	readonly hasKeys?: boolean;
}

/** Neighboring hospitals have half of their patients in common. */
function addKeys(site: number) {
	const lines = writeTable(site).split("\n");
	const keyed = lines.map((line, at) => `${line},${at === 0 ? "id" : `patient${at + (site * ROWS) / 2}`}`);
	return { schema: { ...schema, key: "id" }, csv: keyed.join("\n") };
}

async function openFederation({ hospitals, centres, rules, areStocked, hasKeys }: Layout) {
	const marked = CENTRES.slice(0, centres);
	const files = [
		...Array.from({ length: hospitals }, (_, site) => ({
			...(hasKeys ? addKeys(site) : { schema, csv: writeTable(site) }),
			organization: `H${site}`,
		})),
		...marked.map((organization) => ({ schema, organization, ...(areStocked && { csv: writeTable(9) }) })),
	];
	const techniques = ["study", "query", "federated_learning", "secure_mpc", "psi"];
	const marks = centres > 0 && { membersWithoutRecords: marked };
	const all = await ComputingNodes.withFiles("ward", files, { techniques }, { ...marks, ...rules });
	onTestFinished(async () => {
		await all.close();
		expect(all.fatal).toEqual([]);
		expect(all.nodes.flatMap(({ events }) => events.filter(({ type }) => type === "job.fault"))).toEqual([]);
	});

	const jobsAt = (place: number) => all.nodes[place]!.jobs;
	const submit = async (place: number, spec: object) =>
		(await jobsAt(place).submit({ spec: spec as never })).id;
	async function reach(state: string, job: string, place: number) {
		await vi.waitFor(async () => expect(await jobsAt(place).status({ job })).toMatchObject({ state }), WAIT);
		return jobsAt(place).show({ job });
	}
	return { all, jobsAt, submit, reach };
}

describe("members that the charter marks as holding no records", { tags: ["slow"], timeout: 120_000 }, () => {
	// Spec: AGR-14
	it.each([
		{ hospitals: 3, centres: 1, covers: "Covers all 3 organizations: H0, H1 and H2." },
		{ hospitals: 2, centres: 1, rules: OF_TWO, covers: "Covers 2 organizations: H0 and H1." },
		{ hospitals: 3, centres: 2, covers: "Covers all 3 organizations: H0, H1 and H2." },
	])("count toward no job of $hospitals hospitals and $centres centres", async ({ covers, ...layout }) => {
		const { all, jobsAt, submit, reach } = await openFederation(layout);
		const { hospitals, centres } = layout;
		const centrePlaces = Array.from({ length: centres }, (_, at) => hospitals + at);
		all.isolate(...centrePlaces);

		for (const spec of [STUDY, QUERY, TRAINING]) {
			const detail = await reach("completed", await submit(0, { ...spec, waitFor: "all" }), 0);
			expect(detail.coverage).toMatchObject({ summary: covers, warnings: [] });
			expect(detail.participants).toHaveLength(hospitals);
			expect(detail.without).toBeUndefined();
			expect(detail.secureSum).toMatchObject({ minimumSurvivors: hospitals, assumedCorrupt: 1 });
		}

		all.isolate();
		for (const spec of [STUDY, QUERY, TRAINING]) {
			const job = await submit(hospitals, { ...spec, waitFor: "all" });
			const [received, computed] = [
				await reach("completed", job, hospitals),
				await reach("completed", job, 0),
			];
			expect(received.coverage?.summary).toMatch(`Covers ${hospitals} organizations`);
			expect(received.coverage?.warnings).toEqual([]);
			expect([received.answer, received.model]).toEqual([computed.answer, computed.model]);
		}
		const known = await Promise.all(centrePlaces.map(async (place) => (await jobsAt(place).list()).length));
		expect(known).toEqual([3, 0].slice(0, centres));
	});

	it("contribute no records that they register, and submit no job that they could not receive", async () => {
		const { all, submit, reach } = await openFederation({ hospitals: 3, centres: 1, areStocked: true });
		for (const place of [0, 3]) {
			const job = await submit(place, {
				...QUERY,
				query: { kind: "count", privacy: { epsilon: 2, delta: 1e-6 } },
			});
			const { coverage, secureSum } = await reach("completed", job, place);
			expect(coverage?.summary).toContain("organizations: H0, H1 and H2.");
			expect(secureSum?.participants).toBe(3);
			expect(all.nodes[3]!.budgets.ledger.jobs.listCharges(job)).toEqual([]);
		}

		const needsRecords = { code: "job.needs_records", message: expect.stringContaining("marks") };
		await expect(submit(3, { ...QUERY, recipient: "none" })).rejects.toMatchObject(needsRecords);
		const personal = { ...TRAINING, personalization: { method: "fine_tuning" } };
		await expect(submit(3, personal)).rejects.toMatchObject(needsRecords);
		await expect(submit(0, { ...QUERY, waitFor: ["Institute"] })).rejects.toMatchObject({
			code: "job.invalid",
			message: expect.stringContaining("waitFor names Institute"),
		});
	});

	it("still compute and receive a statistic under MPC", async () => {
		const { submit, reach } = await openFederation({ hospitals: 2, centres: 1, rules: OF_TWO });
		const statistic = {
			name: "mean",
			technique: "secure_mpc",
			protocol: "secret_sharing",
			program: { name: "mean", column: "age", bounds: [0, 110] },
			privacy: { mechanism: "none" },
		};
		const job = await submit(2, {
			...statistic,
			data: { ...QUERY.data, from: ["H0", "H1"] },
			results: { to: ["Institute"] },
		});
		const { answer, coverage } = await reach("completed", job, 2);
		const ages = [0, 1].flatMap((site) => writeTable(site).split("\n").slice(1).map(Number.parseFloat));
		const mean = ages.reduce((sum, age) => sum + age) / (2 * ROWS);
		expect(JSON.stringify(answer)).toContain(String(mean).slice(0, 4));
		expect(coverage?.warnings).toEqual([]);

		await expect(
			submit(0, { ...statistic, data: { ...QUERY.data, from: ["H0", "Institute"] } }),
		).rejects.toMatchObject({
			code: "job.invalid",
			facts: { key: "data.from" },
		});
	});

	it("are neither asked nor awaited when hospitals compare their keys", async () => {
		const layout = { hospitals: 2, centres: 2, rules: OF_TWO, hasKeys: true };
		const { all, submit, reach } = await openFederation(layout);
		const data = { set: "ward", maximumRecords: 2 * ROWS };
		const open = { name: "common", technique: "psi", data, privacy: { mechanism: "none" } };
		const named = { ...open, data: { ...data, from: ["H0", "H1"] } };
		all.isolate(2, 3);

		for (const spec of [open, named]) {
			const { answer, participants } = await reach("completed", await submit(0, spec), 0);
			expect(answer).toMatchObject({ matches: ROWS / 2 });
			expect(participants).toHaveLength(2);
		}
		await expect(submit(2, named)).rejects.toMatchObject({
			code: "job.needs_records",
			message: expect.stringContaining("has no part in this job"),
		});
	});

	it("do not hold up a study of which a hospital holds one analysis", async () => {
		const { all, jobsAt, submit, reach } = await openFederation({ hospitals: 3, centres: 2 });
		all.isolate(3, 4);
		const job = await submit(1, { ...STUDY, analyses: [REGRESSION, { ...REGRESSION, where: "age <> 101" }] });
		await vi.waitUntil(async () => (await jobsAt(1).show({ job })).partialAnswer, WAIT);

		await jobsAt(0).approve({ job });
		expect((await reach("completed", job, 1)).coverage?.warnings).toEqual([]);
	});

	it("stop contributing to a job that was running when they were marked", async () => {
		const { all, jobsAt, submit, reach } = await openFederation({ hospitals: 5, centres: 0 });
		const job = await submit(0, { ...TRAINING, waitFor: "all", training: { rounds: 2000 } });
		await reach("running", job, 4);

		all.amend({ membersWithoutRecords: ["H4"] });
		expect((await reach("failed", job, 4)).reason).toContain("marks as a member without records");
		await vi.waitUntil(
			async () => (await jobsAt(0).show({ job })).history.at(-1)?.survivors.length === 4,
			WAIT,
		);
	});
});
