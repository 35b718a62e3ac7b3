/** The default training without noise on whole nodes: its refusals, its request, and its way through a crash. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { warnIfUnapproved } from "../../node/cli/train/unapproved.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { nothingSpent } from "../../node/training/spending.ts";
import { buildClinicSchema, CLINIC_FEATURES, simulateClinic } from "../../testnet/simulate/clinicTable.ts";
import { Fleet } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";
import { stubSession } from "../node/cli/stubSession.ts";

const SITE_ROWS = [660, 360, 180];
const FEATURES = CLINIC_FEATURES.slice(0, 8);
const EXACT = { data: "clinic", features: FEATURES, exact: true };

let fleet: Fleet;

async function althing(node: number, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", fleet.node(node).directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout;
}

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({ policy: { exactResultsPerYear: index === 0 ? 2 : 100 } }));
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"], smallestCell: 12 },
		dataRequirements: { minimumRecords: 0 },
	});
	for (const [index, node] of fleet.nodes.entries()) {
		const path = join(fleet.base, `clinic-${index}.csv`);
		await writeFile(path, simulateClinic(SITE_ROWS[index]!, index + 1));
		const description = { ...buildClinicSchema("clinic"), identifying: { age: 10 } };
		await node.call("data.add", { name: "clinic", path, description });
	}
});

afterAll(() => fleet?.end());

it("waits for a member that was killed, and leaves one model at all three", async () => {
	const [submitter, crashing] = [fleet.node(0), fleet.node(1)];
	const { started } = await submitter.call("train.start", { ...EXACT, federation: true });
	const { job, plan } = started!;
	expect(plan).toMatchObject({ model: { kind: "boosted_splines" } });
	expect(plan).toMatchObject({ exact: true, cost: { ledgerEpsilon: 0 } });

	// The job reads an identifying column, so no policy approves it, not even the submitter's.
	for (const [index, node] of fleet.nodes.entries()) {
		const isAsked = async () => (await node.call("inbox.list", {})).requests.length;
		await eventually(async () => expect(await isAsked()).toBeGreaterThan(0));
		const waiting = await node.call("job.show", { job });
		expect(waiting.notices?.join()).toContain("marks as identifying (age)");
		expect(waiting.spec.smallestCell).toBe(12);
		if (index === 1) {
			const request = (await althing(1, "inbox", job)).replace(/\s+/g, " ");
			expect(request).toMatch(/Shared exactly.* groups as small as one record/);
			expect(request).toMatch(/At worst.* the values of some individual records/);
		}
		await node.call("job.approve", { job });
	}

	const isAddingTrees = ({ progress }: JobDetail) => progress?.phase === "adding trees";
	const [running] = await Promise.all([
		crashing.untilJob(job, isAddingTrees),
		submitter.untilJob(job, isAddingTrees),
	]);
	await crashing.kill();
	expect(running.progress?.secondsLeft).toBeGreaterThan(0);
	expect(running.model).toBeUndefined();
	const stalled = await submitter.untilJob(job, ({ state }) => state === "waiting");
	expect(stalled.reason).toContain(`resumes automatically once this node can reach ${crashing.organization}`);
	expect(await althing(0, "job", "ls")).toMatch(/waiting.*\d+ \(adding trees\)/);

	await crashing.start();
	const watched = await althing(2, "job", "watch", job);
	expect(watched).toMatch(/final model on the test set.*AUC/s);
	expect(watched).not.toContain("survivors");

	const jobs = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
	expect(new Set(await Promise.all(fleet.nodes.map((node) => node.modelHash(job)))).size).toBe(1);
	const { history, finalEvaluation, round, rounds } = jobs[0]!;
	expect([round, rounds]).toEqual([history.length, history.length]);
	expect(history.filter(({ survivors }) => ![0, 3].includes(survivors.length))).toEqual([]);
	expect(history.filter(({ fast }) => fast).length).toBeGreaterThan(0.7 * history.length);
	const sent = history.flatMap(({ fast, bytesSent }) => (fast ? bytesSent : []));
	expect(Math.min(...sent)).toBeLessThan(Math.max(...sent) / 3);

	expect(finalEvaluation?.auc).toBeGreaterThan(0.68);
	expect(finalEvaluation?.testRecords).toBeGreaterThan(180);
	for (const other of jobs) expect(other.finalEvaluation?.aucInterval).toEqual(finalEvaluation?.aucInterval);
	expect(await althing(1, "job", "show", job)).toMatch(/AUC/);
	expect(await althing(1, "model", "show", job)).toMatch(/AUC/);
	expect((await submitter.call("budget.report", { job })).rows).toEqual([]);

	// A second job has too few records. It uses up the submitter's two exact results of the year.
	const few = { ...EXACT, features: ["crp", "sex"], where: ["lab1 > 2.3"], federation: true };
	const { started: second } = await fleet.node(1).call("train.start", few);
	for (const node of fleet.nodes) {
		// The trial flags the cohort at a node that has only a few records in it.
		const isAsked = () => node.eventsOf("job.approval_wanted", second!.job).length > 0;
		const isAccepted = async () =>
			(await node.call("job.status", { job: second!.job }).catch(() => undefined))?.decision === "accepted";
		await eventually(async () => expect(isAsked() || (await isAccepted())).toBe(true));
		if (isAsked()) await node.call("job.approve", { job: second!.job });
	}
	const ended = await Promise.all(
		fleet.nodes.map((node) =>
			node.untilJob(second!.job, ({ state }) => ["failed", "aborted"].includes(state)),
		),
	);
	for (const { reason } of ended) expect(reason).toContain("Training without noise needs at least");
	await expect(submitter.call("train.plan", { ...EXACT, federation: true })).rejects.toThrow(
		"policy.exactResultsPerYear",
	);
});

it("trains alone for an admin, and for nobody else", async () => {
	const node = fleet.node(1);
	const flags = `train --data clinic --label cost --features ${FEATURES.join()} --exact`.split(" ");
	expect(await althing(1, ...flags, "--output", join(fleet.base, "model"))).toContain("R²");
	const { jobs } = await node.call("job.list", {});
	const job = jobs.find(({ singleOrganization }) => singleOrganization)!.id;
	const { finalEvaluation, technique, rounds } = await node.untilCompleted(job);
	expect(technique).toBe("local_training");
	expect(rounds).toBeLessThan(1000);
	expect(finalEvaluation?.r2Interval).toHaveLength(2);
	expect(await althing(1, "model", "show", job)).toContain("R²");

	const { token } = await node.call("token.create", { name: "analyst", role: "data_scientist" });
	const scientist = node.connect(token);
	await expect(scientist.call("train.start", EXACT)).rejects.toThrow("Only an admin");
	const spec = { technique: "local_training", data: { set: "clinic" }, privacy: { mechanism: "none" } };
	await expect(scientist.call("job.submit", { spec })).rejects.toThrow("Only an admin");
});

it("continues alone after a crash, and measures a survival model", async () => {
	const node = fleet.node(2);
	const { started } = await node.call("train.start", { ...EXACT, time: "days", event: "died" });
	const { job } = started!;
	await node.untilEvent("job.round", (event) => event.job === job && Number(event.data.round) >= 3);
	await node.kill();
	await node.start();

	const { finalEvaluation, history } = await node.untilCompleted(job);
	expect(history.map(({ round }) => round)).toEqual(history.map((_, round) => round));
	expect(finalEvaluation?.concordanceInterval).toHaveLength(2);
	expect(await althing(2, "model", "show", job)).toMatch(/concordance/i);
});

it("refuses what it cannot do, and says what to do instead", async () => {
	const node = fleet.node(2);
	await expect(node.call("train.plan", { ...EXACT, epsilon: 2 })).rejects.toThrow("only one of --epsilon");
	await expect(node.call("train.plan", { ...EXACT, hidden: 8 })).rejects.toThrow("--hidden cannot be used");
	await expect(node.call("train.plan", { ...EXACT, format: "xgboost" })).rejects.toThrow("exported as ONNX");

	const spec = {
		data: { set: "clinic" },
		model: { kind: "boosted_splines" },
		privacy: { mechanism: "none" },
	};
	await expect(node.call("job.submit", { spec: { ...spec, smallestCell: 11 } })).rejects.toThrow(
		"privacyFloor.smallestCell with `althing federation amend",
	);
	expect((await node.call("job.plan", { spec })).noForecast).toContain("boosted_splines");

	const path = join(fleet.base, "streamed.csv");
	await writeFile(path, simulateClinic(200, 9));
	await node.call("data.add", { name: "large", path, description: buildClinicSchema("large"), stream: true });
	await expect(node.call("train.plan", { ...EXACT, data: "large" })).rejects.toThrow("without --stream");
});

it("warns that no second person will approve it, before it submits anything", async () => {
	const node = fleet.node(1);
	const warning = "will be submitted without a second person's approval";
	const { jobs } = await node.call("job.list", {});

	const { session, printed } = stubSession({});
	const follower = {
		client: { call: node.call.bind(node) } as RpcClient,
		out: session.out,
		spent: nothingSpent(),
	};
	// A joint job on an identifying column always needs approval.
	await warnIfUnapproved(follower, { ...EXACT, federation: true });
	expect(printed).toEqual([]);
	await warnIfUnapproved(follower, EXACT);
	expect(printed.join("")).toContain(warning);

	const file = { path: join(fleet.base, "unapproved.csv") };
	await writeFile(file.path, simulateClinic(400, 9));
	for (const federation of [false, true]) {
		let { paused } = await node.call("train.start", {
			file,
			label: "cost",
			exact: true,
			federation,
			stepwise: true,
		});
		while (!JSON.stringify(paused!.step).includes(warning))
			({ paused } = await node.call("train.continue", { run: paused!.run, answer: "yes" }));
		expect(paused!.step).not.toMatchObject({ isQuestion: true });
		await node.call("train.continue", { run: paused!.run, answer: "cancel" }).catch(() => undefined);
	}
	expect((await node.call("job.list", {})).jobs).toHaveLength(jobs.length);
});
