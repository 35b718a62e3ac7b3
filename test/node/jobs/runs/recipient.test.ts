/** A member without records, the first node, submits jobs for the others' records. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { readExecuted } from "#node/budget/executed.ts";
import type { JobPolicy } from "#node/jobs/admission/judgement.ts";
import { RoundHistory } from "#node/jobs/state/roundHistory.ts";
import { removedJobs } from "#node/models/removedJobs.ts";
import { historyOf } from "#src/compliance/registers/history.ts";
import { ComputingNodes } from "./computingNodes.ts";
import { NOISE, QUERY, REGRESSION, STUDY, schema, TRAINING, WAIT, writeTable } from "./wardJobs.ts";

function skipTwoHours(): void {
	const { now } = Date;
	const clock = vi.spyOn(Date, "now").mockImplementation(() => now() + 7_200_000);
	onTestFinished(() => clock.mockRestore());
}

async function openFederation(hospitals = 3, policy: Partial<JobPolicy> = {}, rules: object = {}) {
	const files = Array.from({ length: hospitals }, (_, site) => ({ schema, csv: writeTable(site) }));
	const techniques = ["study", "query", "federated_learning"];
	const all = await ComputingNodes.withFiles(
		"ward",
		[{ schema }, ...files],
		{ techniques, ...policy },
		rules,
	);
	onTestFinished(async () => {
		await all.close();
		expect(all.fatal).toEqual([]);
		expect(all.nodes.flatMap(({ events }) => events.filter(({ type }) => type === "job.fault"))).toEqual([]);
	});

	const jobsAt = (place: number) => all.nodes[place]!.jobs;
	const submit = async (spec: object) => (await all.submit(JSON.stringify(spec))).id;
	async function reach(state: string, job: string, ...places: number[]): Promise<void> {
		for (const place of places)
			await vi.waitFor(
				async () => expect(await jobsAt(place).status({ job })).toMatchObject({ state }),
				WAIT,
			);
	}
	async function approve(job: string, ...places: number[]): Promise<void> {
		for (const place of places) {
			await vi.waitUntil(
				() =>
					jobsAt(place)
						.waitingForPerson()
						.some(({ jobId }) => jobId === job),
				WAIT,
			);
			await jobsAt(place).approve({ job });
		}
	}
	/** Needs hospitals that do not approve automatically. The centre stays cut off. */
	async function completeWithoutCentre(spec: object): Promise<string> {
		const job = await submit(spec);
		await approve(job, 1, 2);
		all.isolate(0);
		await approve(job, 3);
		await reach("completed", job, 1, 2, 3);
		return job;
	}
	async function passGracePeriod(): Promise<void> {
		for (let check = 0; check < 3; check++) {
			all.skippedMs += 30_000;
			await jobsAt(0).watch.checkStalled();
		}
	}
	const centre = all.keys[0]!.peer;
	return { all, centre, jobsAt, submit, reach, approve, completeWithoutCentre, passGracePeriod };
}

describe("a member without records", { tags: ["slow"], timeout: 90_000 }, () => {
	it("gets the answers that the hospitals certify, is named as their recipient, and pays nothing", async () => {
		const { all, centre, jobsAt, submit } = await openFederation();
		const privateStudy = { ...STUDY, privacy: { mechanism: "distributed_gaussian", ...NOISE } };
		const ids = [await submit(STUDY), await submit(QUERY), await submit(privateStudy)];

		for (const job of ids) {
			const [own, ...others] = await all.answersOf(job);
			expect(own).toBeDefined();
			expect(others).toEqual([own, own, own]);

			const [here, there] = [await jobsAt(0).show({ job }), await jobsAt(1).show({ job })];
			expect(here).toMatchObject({ decision: "accepted", spec: { recipient: centre } });
			expect(here.presentation).toEqual(there.presentation);
			expect(here.coverage?.summary).toMatch(/^Covers 3 organizations/);
			expect(there.secureSum).toMatchObject({ participants: 3, minimumSurvivors: 3, assumedCorrupt: 1 });
			expect(there.disclosure?.items.find(({ id }) => id === "aggregate")?.to).toMatch(
				/^all participants, and Org.* \(a recipient without records\)$/,
			);
		}
		expect((await jobsAt(0).show({ job: ids[0]! })).answer).toMatchObject({ organizations: 3 });

		const [atCentre, atHospital] = [all.nodes[0]!, all.nodes[1]!];
		expect(atCentre.budgets.ledger.jobs.listCharges(ids[1]!)).toEqual([]);
		expect(atHospital.budgets.ledger.jobs.listCharges(ids[1]!)[0]).toMatchObject({ analyst: centre });
		const { rounds } = await readExecuted(atCentre.store, centre);
		expect(rounds.length).toBeGreaterThan(2);
		expect(rounds.filter(({ included }) => included)).toEqual([]);
		expect(await atCentre.store.audit.latest(1, { types: ["data.used", "job.accepted"] })).toEqual([]);
		// The record of processing lists it among the recipients of the hospital's data.
		const history = await historyOf(atHospital.store.audit.entries({}));
		expect(history.jobs.get(ids[0]!)?.participants.has(centre)).toBe(true);
	});

	it("follows a training, gets only its final model, and keeps it without the hospitals", async () => {
		const { all, jobsAt, submit } = await openFederation();
		const job = await submit(TRAINING);
		await all.answersOf(job);

		const [centre, hospital] = [all.nodes[0]!, all.nodes[1]!];
		const { stateHash } = hospital.models.at(-1)!;
		expect(centre.models.map((model) => model.stateHash)).toEqual([stateHash]);
		expect(await centre.store.blobs.has(toHex(stateHash))).toBe(true);
		expect(await centre.store.blobs.has(toHex(hospital.models[0]!.stateHash))).toBe(false);
		expect(centre.events.filter(({ type }) => type === "job.round")).toHaveLength(3);

		// A round that is rebuilt from the journal, as after a restore, has no charge to take its epsilon from.
		const history = new RoundHistory(centre.store, "federation");
		await history.put(job, { ...(await history.at(job, 3))!, epsilonSpent: 0 });
		all.isolate(0);
		await all.restart(0, () => {});
		const [here, there] = [await jobsAt(0).show({ job }), await jobsAt(1).show({ job })];
		expect(here).toMatchObject({ state: "completed", model: job, round: 3 });
		// All members have the same name here.
		// The accuracy is absent at both if noise dominates the small test set.
		expect(here.finalEvaluation!.accuracy).toBe(there.finalEvaluation!.accuracy);
		expect(here.finalEvaluation!.epsilonSpent).toBe(NOISE.epsilon);
	});

	// Spec: AGR-13
	it("holds nobody up while it is away, and gets the result from one hospital after the proposal's expiry", async () => {
		const { all, jobsAt, submit, reach, approve } = await openFederation(3, { autoApproveJobs: false });
		const job = await submit({ ...STUDY, expires: "1h" });
		await approve(job, 1);
		await vi.waitFor(async () => {
			const { now } = await jobsAt(0).status({ job });
			expect(now?.message).toMatch(/^Waiting for .* to decide: 1 of 3 needed approvals\./);
			expect(now?.cause.members.toSorted()).toEqual([all.keys[2]!.peer, all.keys[3]!.peer].sort());
		}, WAIT);
		expect(jobsAt(0).waitingForPerson()).toEqual([]);
		await expect(jobsAt(0).approve({ job })).rejects.toMatchObject({ code: "job.decided" });

		all.isolate(0);
		await approve(job, 2, 3);
		await reach("completed", job, 1, 2, 3);

		skipTwoHours();
		for (const place of [0, 1]) await all.restart(place, () => {});
		all.skippedMs = 120_000;
		await jobsAt(1).watch.closeIdle();
		await jobsAt(0).watch.checkStalled();
		expect(await jobsAt(0).status({ job })).toMatchObject({
			state: "proposed",
			now: { cause: { code: "members_unreachable" }, message: expect.stringContaining("whether it started") },
		});

		all.isolate(2, 3);
		await reach("completed", job, 0);
		expect((await jobsAt(0).show({ job })).answer).toEqual((await jobsAt(2).show({ job })).answer);
	});

	it("gets the result of a job that ended while it was away, although a hospital has since left", async () => {
		const { all, jobsAt, reach, completeWithoutCentre, passGracePeriod } = await openFederation(3, {
			autoApproveJobs: false,
		});
		const job = await completeWithoutCentre(QUERY);
		all.expel(3);
		all.isolate(0, 3);
		await passGracePeriod();
		expect((await jobsAt(0).status({ job })).state).toBe("proposed");

		all.isolate(3);
		await reach("completed", job, 0);
		expect((await jobsAt(0).show({ job })).answer).toEqual((await jobsAt(1).show({ job })).answer);
	});

	it("is told to ask for the report once every hospital has freed the job", async () => {
		const { all, centre, jobsAt, completeWithoutCentre, passGracePeriod } = await openFederation(3, {
			autoApproveJobs: false,
		});
		const job = await completeWithoutCentre(QUERY);
		const removal = { removedAt: new Date().toISOString(), models: [], run: { round: 1, view: "{}" } };
		for (const place of [1, 2, 3]) {
			await removedJobs(all.nodes[place]!.store).put(job, { ...removal, participants: [centre] });
			await all.restart(place, () => {});
			all.skippedMs += 120_000;
			await jobsAt(place).watch.closeIdle();
		}
		await all.restart(0, () => {});

		all.isolate();
		await vi.waitFor(async () => {
			await passGracePeriod();
			expect(await jobsAt(0).status({ job })).toMatchObject({
				state: "failed",
				reason: expect.stringContaining("they still have its report"),
			});
		}, WAIT);
	});

	it("learns from the hospitals that its proposal has expired", async () => {
		const { all, jobsAt, submit } = await openFederation(3, { autoApproveJobs: false });
		const job = await submit({ ...QUERY, expires: "1h" });
		await vi.waitUntil(() => jobsAt(1).waitingForPerson().length > 0, WAIT);

		skipTwoHours();
		all.skippedMs = 120_000;
		for (const place of [1, 0, 0]) await jobsAt(place).watch.checkStalled();
		expect((await jobsAt(0).status({ job })).state).toBe("expired");
	});

	it("says whom a stalled job lacks, resumes after its own restart, and can abort for all", async () => {
		const { all, jobsAt, submit, reach } = await openFederation();
		const job = await submit({ ...TRAINING, training: { rounds: 2000 } });
		await vi.waitUntil(() => all.nodes[0]!.events.some(({ type }) => type === "job.round"), WAIT);
		await all.restart(0, () => {});
		const { round } = await jobsAt(0).status({ job });
		await vi.waitUntil(async () => (await jobsAt(0).status({ job })).round > round + 1, WAIT);
		expect((await jobsAt(0).status({ job })).now?.message).toMatch(/^Waiting for the participants/);

		all.isolate(3);
		await reach("waiting", job, 0);
		expect((await jobsAt(0).status({ job })).now?.cause).toMatchObject({
			code: "members_unreachable",
			members: [all.keys[3]!.peer],
		});

		await jobsAt(0).abort({ job });
		await reach("aborted", job, 0, 1, 2);
	});

	it("keeps following a training after another hospital has joined it", async () => {
		const { all, jobsAt, submit, reach, approve } = await openFederation(4);
		all.nodes[4]!.policy.autoApproveJobs = false;
		const job = await submit({ ...TRAINING, training: { rounds: 2000 } });
		await reach("running", job, 0);

		await approve(job, 4);
		await vi.waitUntil(
			async () => (await jobsAt(0).show({ job })).history.at(-1)?.survivors.length === 4,
			WAIT,
		);
	});

	it("hears of a refusal, and of a hospital that gives up a running job", async () => {
		const { all, jobsAt, submit, reach } = await openFederation();
		const running = await submit({ ...TRAINING, training: { rounds: 2000 } });
		await reach("running", running, 0, 3);
		await jobsAt(3).abort({ job: running });
		await vi.waitFor(async () => {
			await jobsAt(0).watch.checkStalled();
			expect((await jobsAt(0).status({ job: running })).reason).toContain("aborted the job");
		}, WAIT);

		all.nodes[2]!.policy.exactDisclosures = "refuse";
		const refused = await submit(STUDY);
		await reach("rejected", refused, 0);
		expect((await jobsAt(0).status({ job: refused })).reason).toContain("policy.exactDisclosures");
	});

	it("gets the other analyses of a study while one waits for an officer", async () => {
		const { all, jobsAt, submit, approve } = await openFederation();
		const job = await submit({ ...STUDY, analyses: [REGRESSION, { ...REGRESSION, where: "age <> 101" }] });
		await vi.waitUntil(async () => (await jobsAt(0).show({ job })).partialAnswer, WAIT);

		await approve(job, 1);
		const [own, other] = await all.answersOf(job);
		expect(own).toMatchObject({ analyses: [{ kind: "glm" }, { kind: "glm" }] });
		expect(own).toEqual(other);
	});

	it.each([false, true])(
		"learns of a partial approval that it missed (hospitals restarted: %s)",
		async (restarts) => {
			const { all, jobsAt, submit, reach } = await openFederation();
			const job = await submit({ ...STUDY, analyses: [REGRESSION, { ...REGRESSION, where: "age <> 101" }] });
			await vi.waitUntil(async () => (await jobsAt(0).show({ job })).partialAnswer, WAIT);

			all.isolate(0);
			await jobsAt(1).approve({ job, without: [1] });
			await reach("rejected", job, 1, 2, 3);
			for (const place of restarts ? [1, 2, 3] : []) {
				all.skippedMs += 120_000;
				await jobsAt(place).watch.closeIdle();
				await all.restart(place, () => {});
			}

			all.isolate();
			await reach("rejected", job, 0);
			await vi.waitFor(async () => {
				const { held, partialAnswer } = await jobsAt(0).show({ job });
				expect(held?.message).toMatch(/approved the study in part.*results of the other analyses are ready/);
				expect(JSON.stringify(partialAnswer)).not.toMatch(/ended in state \W+rejected/);
			}, WAIT);
		},
	);

	it("does not count as the third contributor", async () => {
		for (const rules of [{}, { minimumCohort: 2 }, { sumsOfTwo: true }]) {
			const { jobsAt, submit } = await openFederation(2, {}, rules);
			await expect(submit(QUERY)).rejects.toMatchObject({
				code: "job.too_few_parties",
				message: expect.stringContaining("does not count, which leaves 2"),
			});
			expect(await jobsAt(0).list()).toEqual([]);
		}
	});

	it("leaves two hospitals a sum of two only if the charter allows it and a person approves at each", async () => {
		const { all, jobsAt, submit, approve } = await openFederation(
			2,
			{},
			{ minimumCohort: 2, sumsOfTwo: true },
		);
		const job = await submit(STUDY);
		await approve(job, 1, 2);

		const [own, other] = await all.answersOf(job);
		expect(own).toEqual(other);
		const { disclosure } = await jobsAt(1).show({ job });
		expect(disclosure?.items[0]).toMatchObject({ id: "own_totals", to: "all participants" });
	});

	it("submits nothing that it could not receive, unless it asks for no result", async () => {
		const { all, centre, jobsAt, submit, reach } = await openFederation();
		const personal = { ...TRAINING, personalization: { method: "fine_tuning" } };
		await expect(submit(personal)).rejects.toMatchObject({ code: "job.needs_records" });
		await expect(submit({ ...QUERY, waitFor: [centre] })).rejects.toMatchObject({ code: "job.invalid" });
		all.nodes[0]!.policy.techniques = ["query"];
		await expect(submit(STUDY)).rejects.toMatchObject({ code: "job.refused_by_policy" });
		expect(await jobsAt(0).list()).toEqual([]);

		const job = await submit({ ...QUERY, recipient: "none" });
		await reach("completed", job, 1);
		expect(await jobsAt(0).show({ job })).not.toHaveProperty("answer");
		expect((await jobsAt(1).show({ job })).spec).not.toHaveProperty("recipient");

		// A member with the dataset can neither make itself a recipient nor name another.
		const { id } = await jobsAt(1).submit({ spec: { ...QUERY, recipient: centre } });
		expect((await jobsAt(1).show({ job: id })).spec).not.toHaveProperty("recipient");
	});
});
