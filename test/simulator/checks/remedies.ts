/** Does what a job's status tells its operator to do. */
import { join } from "node:path";
import type { Site } from "../runtime/index.ts";
import type { FaultRecord, Violation } from "../scenarios/history.ts";
import { describeStatus, listFellows, listSeats, type OpenJob } from "./observe/survey.ts";
import type { Witness } from "./observe/witness.ts";
import { ask, isUp } from "./observe/world.ts";
import { isAutomatic, mayLackBudget } from "./outlook.ts";

const AMPLE_EPSILON = 24;
const COMMAND_MS = 10_000;

export class Operator {
	readonly violations: Violation[] = [];
	readonly #witness: Witness;
	/** Each remedy is applied once, so that one without effect shows as a job that stays open. */
	readonly #tried = new Set<unknown>();

	constructor(witness: Witness) {
		this.#witness = witness;
	}

	/** Applies the remedies for one status, and resolves with whether any was new. */
	async follow(job: OpenJob): Promise<boolean> {
		const before = this.#tried.size;
		const { traffic, world } = this.#witness;
		const { code, members } = job.now.cause;
		this.#witness.run.count(`remedy/${code}`);
		for (const peer of members) {
			const site = traffic.findOwner(peer);
			const losses = site === undefined || isUp(site) ? [] : world.listHolding(site, "loseDisk", "flipBit");
			// The remedy for another status may have started the site since this one was read.
			const isOutside = site !== undefined && isUp(site) && !job.members.includes(site);
			if (isOutside && listFellows(job.site, await listSeats(this.#witness)).includes(site)) continue;
			const hasLeft = site?.peer !== peer || isOutside;
			// A restore replaces the member. Without one, the job can only be given up.
			if (losses.some((loss) => !this.#tried.has(loss))) await this.#repair(losses);
			else if (hasLeft || losses.length > 0) await this.#abort(job);
			else if (!world.canReach(job.site, site, job.members)) await this.#reconnect(job.site, site);
			else if (code === "approval") await this.#decide(job, site);
			else if (code === "disk_full") await this.#freeSpace(job, site);
			else if (code === "key_shares") await this.#replaceKey(job);
			else if (code === "consent") await this.#command(job, site, "job", "continue", job.id);
			else if (code === "members_stopped" || code === "no_contribution") await this.#revive(job, site);
		}
		for (const { pair, via } of job.status.brokenLinks ?? []) {
			const [a, b] = pair.map(({ peer }) => traffic.findOwner(peer));
			if (via === undefined && a && b) await this.#repair(world.listLinkFaults(a, b));
		}
		return this.#tried.size > before;
	}

	#isNew(remedy: unknown): boolean {
		return this.#tried.size < this.#tried.add(remedy).size;
	}

	async #repair(faults: readonly FaultRecord[]): Promise<void> {
		for (const fault of faults) if (this.#isNew(fault)) await this.#witness.run.repair(fault);
	}

	async #reconnect(viewer: Site, site: Site): Promise<void> {
		const { world } = this.#witness;
		if (isUp(site)) return this.#repair(world.listLinkFaults(viewer, site));
		await this.#repair(world.listHolding(site, "ioError", "kill", "stop", "powerCut", "pause"));
		// The manual's remedy for a node that cannot start on a full disk.
		if (!site.isRunning) await this.#repair(world.listHolding(site, "fullDisk"));
		if (!site.isRunning && this.#isNew(`start ${site.name} ${site.exits.length > 0}`))
			await site.start().catch(() => {});
	}

	async #decide(job: OpenJob, site: Site): Promise<void> {
		await this.#repair(this.#witness.world.listHolding(site, "fullDisk", "ioError"));
		// A site that has just been reconnected may not have the job yet.
		if (!job.views.has(site) || !this.#isNew(`decide ${site.name} ${job.id}`)) return;
		const name = job.status.dataset ?? "";
		const isOnFiles = !this.#witness.run.history.datasets.some((dataset) => dataset.name === name);
		const file = isOnFiles ? ["--file", join(site.home, "patients.csv")] : [];
		const { exit } = await site.cli("job", "approve", job.id, ...file);
		if (exit === 0 || (await ask(site, "job.status", { job: job.id }))?.decision !== "pending") return;
		// The site may lack the dataset or the budget.
		if (!isAutomatic(this.#witness, site, job.id) || mayLackBudget(this.#witness, site))
			await this.#command(job, site, "job", "reject", job.id, "--reason", "It cannot run here.");
	}

	async #replaceKey(job: OpenJob): Promise<void> {
		if (!this.#isNew("new key")) return;
		await this.#command(job, job.site, "keys", "reshare", "--new-key");
		for (const site of job.members)
			if (site !== job.site) await site.cli("federation", "approve", "amendment", "--wait", "30");
	}

	/** Tiny jobs free too little, so the disk is then enlarged, which the status also suggests. */
	async #freeSpace(job: OpenJob, site: Site): Promise<void> {
		const { run, world } = this.#witness;
		// The manual says that the command waits for other space if freeing the node's reserve gains nothing.
		for (const fault of world.listHolding(site, "fullDisk"))
			if (fault.step.kind === "fullDisk" && fault.step.keepsFilling)
				run.simulation.after(COMMAND_MS, () => this.#repair([fault]));

		// A partner's status refers to that of the node, which may have found space since.
		const isReferred = job.now.message.includes("`althing status`");
		const advice = isReferred ? (await ask(site, "node.status", {}))?.diskFull : job.now.message;
		const printed = /`althing (disk free[^`]*)`/.exec(advice ?? "")?.[1];
		if (printed !== undefined) await this.#command(job, site, ...printed.split(" "), "--yes");
		else if (advice !== undefined && this.#isNew(`unprinted ${job.id}`))
			this.violations.push({
				code: "explanation.no_remedy",
				message: `${describeStatus(job)} It prints no command.`,
			});
		await this.#repair(world.listHolding(site, "fullDisk"));
	}

	/** Resumes the job at a member that has stopped it, raises that member's limit, or else gives the job up. */
	async #revive(job: OpenJob, site: Site): Promise<void> {
		const { run, world } = this.#witness;
		const status = await ask(site, "job.status", { job: job.id });
		if (world.listHolding(site, "fullDisk", "ioError").length > 0)
			return this.#repair(world.listHolding(site, "fullDisk", "ioError"));

		const isWaiting = status?.now?.cause.code === "no_contribution";
		if ((isWaiting || status?.state === "failed") && this.#isNew(`revive ${site.name} ${job.id}`)) {
			const dataset = status?.dataset ?? "";
			if (mayLackBudget(this.#witness, site)) {
				const [atMs, epsilon] = [run.simulation.nowMs, AMPLE_EPSILON];
				const account = (await ask(site, "budget.show", { dataset }))?.budgets[0]?.account ?? dataset;
				const file = world.findFile(site, dataset, atMs) ?? "";
				if (await ask(site, "budget.set", { dataset: account, epsilon }))
					run.history.limits.push({ site: run.findIndex(site), file, account, epsilon, atMs });
			}
			await site.cli("job", "resume", job.id);
			return;
		}

		// The status offers this too. It must not hide a job that a raised limit should have continued.
		const isBeyondHelp = status?.now === undefined || world.listFaults(site, "flipBit").length > 0;
		if (isBeyondHelp) await this.#abort(job);
	}

	#abort(job: OpenJob): Promise<void> {
		this.#witness.run.count(`abort/${job.now.cause.code}`);
		return this.#command(job, job.site, "job", "abort", job.id);
	}

	async #command(job: OpenJob, site: Site, ...args: string[]): Promise<void> {
		if (!this.#isNew(`${site.name} ${args.join(" ")}`)) return;
		const { run, world } = this.#witness;
		// Any command that records a decision needs space.
		if (args[0] === "job") await this.#repair(world.listHolding(site, "fullDisk", "ioError"));
		if (args[1] === "abort") {
			const decision = {
				site: run.findIndex(site),
				kind: "abort",
				atMs: run.simulation.nowMs,
				isAcknowledged: false,
			} as const;
			run.history.jobs.find(({ id }) => id === job.id)?.decisions.push(decision);
		}

		const { exit, stderr } = await site.cli(...args);
		const hasEnded = (await ask(job.site, "job.status", { job: job.id }))?.now === undefined;
		if (exit === 0 || hasEnded || world.listHolding(site, "ioError", "flipBit").length > 0) return;
		const message = `${describeStatus(job)} At ${site.name}, \`althing ${args.join(" ")}\` fails: ${stderr.trim()}`;
		this.violations.push({ code: "explanation.command_fails", message });
	}
}
