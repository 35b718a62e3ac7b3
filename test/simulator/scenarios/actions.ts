/** What people do, through the admin RPC and the commands. */
import { join } from "node:path";
import { codeOf } from "#crypto/error.ts";
import type { Site } from "../runtime/index.ts";
import { DATASET } from "../runtime/samples.ts";
import type { BackupRecord, MembershipChange } from "./history.ts";
import { awaitAll, decide, registerFile, submitJob, trainOnFile } from "./jobActions.ts";
import type { Action } from "./scenario.ts";
import { buildConfig, listAwakeSites, MAIN_FILE, runCommand, type Stage, skip, waitFor } from "./stage.ts";

/** Resolves when the action is acknowledged, and otherwise throws the refusal. */
export async function act(stage: Stage, step: Action): Promise<unknown> {
	if (step.kind === "register")
		return awaitAll(listAwakeSites(stage).map((site) => registerFile(stage, site, step.dataset, step.file)));

	const site = stage.simulation.sites[step.site] ?? skip("The site does not exist.");
	switch (step.kind) {
		case "train":
		case "query":
		case "study": {
			const submitter = chooseSubmitter(stage, site);
			return submitJob(stage, submitter, { ...step, site: stage.findIndex(submitter) });
		}
		case "trainFile":
			return trainOnFile(stage, site, step);
		case "approve":
		case "reject":
		case "abort":
			return decide(stage, site, step.kind, step.label);
		case "limit":
			return limitBudget(stage, site, step.epsilon);
		case "backUp":
			return backUp(stage, site);
		case "restore":
			return restore(stage, site);
		case "freeDisk":
			return runCommand(site, "disk", "free", "--older-than", "0", "--yes");
		case "leave":
			return leave(stage, site);
		case "join":
			return invite(stage, site);
		case "remove": {
			const removed = stage.simulation.sites[step.other]!;
			const { requestId } = await site.call("federation.expel", { peer: removed.peer, reason: "Retired." });
			return approveRequest(stage, requestId, [site, removed]);
		}
	}
}

/** A job that cannot be submitted tests little, so a partner submits it for a site that is down. */
function chooseSubmitter(stage: Stage, site: Site): Site {
	const awake = listAwakeSites(stage);
	return awake.includes(site) ? site : (awake[0] ?? site);
}

async function limitBudget(stage: Stage, site: Site, epsilon: number): Promise<void> {
	const { account } = await site.call("budget.set", { dataset: DATASET, epsilon });
	const atMs = stage.simulation.nowMs;
	stage.history.limits.push({ site: stage.findIndex(site), file: MAIN_FILE, account, epsilon, atMs });
}

async function backUp(stage: Stage, site: Site): Promise<void> {
	const atMs = stage.simulation.nowMs;
	const path = join(site.home, `backup-${stage.history.actions.length}`);
	// Without the passphrase, the backup of a stopped node is reported as unverified.
	const unlocking = site.isRunning ? [] : ["--passphrase-file", site.passphraseFile];
	const { isVerified } = JSON.parse(await runCommand(site, "backup", path, ...unlocking));
	if (isVerified === false) skip("The backup is unverified.");
	stage.history.backups.push({ site: stage.findIndex(site), path, atMs, restores: [] });
}

/** Replaces the disk by the last good backup, asks the partners for the former seat, and unfreezes the budgets. */
export async function restore(stage: Stage, site: Site): Promise<void> {
	const { faults, history, simulation } = stage;
	const index = stage.findIndex(site);
	const backup = history.backups.findLast((made) => made.site === index) ?? skip("There is no backup.");
	if (faults.list(site, ["fullDisk", "ioError"]).length > 0) skip("The disk cannot take the backup.");
	const loss =
		faults.list(site, ["loseDisk"])[0] ??
		faults.inject({ kind: "loseDisk", site: index }) ??
		skip("Another fault keeps the node down.");

	const attempt: BackupRecord["restores"][number] = {
		atMs: simulation.nowMs,
		isRestored: false,
		isUnfrozen: false,
	};
	backup.restores.push(attempt);
	await runCommand(site, "restore", backup.path, "--passphrase-file", site.passphraseFile).catch((error) => {
		attempt.code = codeOf(error);
		throw error;
	});
	attempt.isRestored = true;
	for (const fault of [...faults.list(site, ["flipBit"]), loss]) await faults.repair(fault);

	await beginChange(stage, "return", site, async () => {
		await reclaimSeat(stage, site);
		attempt.isUnfrozen = true;
	}).finish();
}

/** Records a change, so that a check can continue it after the faults have been repaired. */
function beginChange(
	{ history }: Stage,
	kind: MembershipChange["kind"],
	site: Site,
	takeSteps: () => Promise<unknown>,
): MembershipChange {
	const change: MembershipChange = {
		kind,
		site,
		peer: site.peer,
		isFinished: false,
		async finish() {
			await takeSteps();
			change.isFinished = true;
		},
	};
	history.changes.push(change);
	return change;
}

async function findStanding(site: Site): Promise<string> {
	return (await site.call("federation.show", {})).standing;
}

/** The operator does not wait for the others to record the departure. */
async function leave(stage: Stage, site: Site): Promise<void> {
	await site.call("federation.leave", {});
	beginChange(stage, "departure", site, () => waitFor(stage, "the departure", () => hasLeft(site)));
}

/** A node that was offline at the end of its membership must at least say what to do. */
async function hasLeft(site: Site): Promise<boolean> {
	if ((await findStanding(site)) === "former") return true;
	const { peers } = await site.call("peer.list", {});
	return peers.every(({ failure }) => failure?.advice.includes("althing federation abandon"));
}

async function reclaimSeat(stage: Stage, site: Site): Promise<void> {
	const showRecovery = () => site.call("budget.missed", {});
	const { request } = await waitFor(stage, "the request", async () => {
		const recovery = await showRecovery();
		return (recovery.request !== undefined || (await findStanding(site)) === "member") && recovery;
	});
	// The seat may need only some of the approvals.
	if (request !== undefined)
		approveRequest(stage, request.id, [site]).catch((error) => stage.count(`error/${codeOf(error)}`));
	await waitFor(stage, "the partners' reports", async () => (await showRecovery()).stage === "collected");
	for (const account of (await showRecovery()).frozen) await site.call("budget.unfreeze", { account });
}

/** Each other site approves once the request has reached it, unless the request has passed by then. */
async function approveRequest(stage: Stage, requestId: string, except: readonly Site[]): Promise<void> {
	let isPassed = false;
	async function approve(site: Site): Promise<boolean> {
		if (isPassed) return true;
		const { approvals, approvalsNeeded } = await site.call("federation.approve", { requestId });
		isPassed ||= approvals.length >= approvalsNeeded;
		return true;
	}
	const voters = stage.simulation.sites.filter((site) => !except.includes(site));
	await awaitAll(voters.map((site) => waitFor(stage, "the request to arrive", () => approve(site))));
}

async function invite(stage: Stage, inviter: Site): Promise<void> {
	const organization = `Site ${stage.simulation.sites.length + 1}`;
	const { ticket } = await inviter.call("federation.invite", { organization });
	const newcomer = stage.simulation.addSite();
	stage.watch(newcomer);
	await newcomer.initialize(buildConfig());
	await newcomer.start();
	await registerFile(stage, newcomer, DATASET, MAIN_FILE);
	let hasAsked = false;
	await beginChange(stage, "join", newcomer, async () => {
		if (!hasAsked) await newcomer.call("federation.join", { ticket });
		hasAsked = true;
		await waitFor(stage, "admission", async () => (await newcomer.call("node.status", {})).ready);
		const { charterHash } = await newcomer.call("federation.show", {});
		await newcomer.call("federation.confirm", { charterHash });
	}).finish();
}
