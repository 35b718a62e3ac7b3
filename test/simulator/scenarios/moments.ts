/** Waits for the moment at which a step begins. */
import { Budgets } from "#node/budget/budgets.ts";
import { hasOwnSumVote } from "../checks/observe/traffic.ts";
import type { SentPacket, Simulation, Site } from "../runtime/index.ts";
import { currentProcess } from "../runtime/system/process.ts";
import type { Step } from "./scenario.ts";
import { isActing, listAwakeSites, PATIENCE_MS, type Stage } from "./stage.ts";

const JOB_CHANNEL = /^(agreement|training)\//;
/** Jobs that send nothing for this long, beyond the slowest contribution, have ended or stalled. */
const SILENCE_MS = 3000;
/** A site that has just crashed needs this long to restart and take part again. */
const RETURN_MS = 20_000;
const ENDED = ["completed", "failed", "aborted", "rejected", "missed", "expired"];

/** Calls back for each event, and returns a function that ends the listening. */
type Listen = (onEvent: () => void) => () => void;

export async function awaitMoment(stage: Stage, step: Step): Promise<void> {
	const { simulation } = stage;
	const slowestMs = Math.max(...simulation.sites.map(({ contributionMs }) => contributionMs));
	async function awaitCount(name: string, events: number | undefined, silenceMs: number, listen: Listen) {
		if (events === undefined) return;
		const isReached = await awaitEvents(simulation, events, silenceMs + slowestMs, listen);
		stage.count(`moment/${isReached ? name : "after the jobs fell silent"}`);
	}
	function watchPackets(matches: (packet: SentPacket) => boolean): Listen {
		return (onEvent) =>
			simulation.tap((packet) => {
				if (JOB_CHANNEL.test(packet.channel) && matches(packet)) onEvent();
			});
	}

	if (step.afterQuiet) await simulation.until(() => isQuiet(stage), PATIENCE_MS + 2 * slowestMs);
	// Repeated packets of a stalled job count too.
	await awaitCount("in a job", step.afterPackets, SILENCE_MS, watchPackets(Boolean));
	const site = "site" in step ? simulation.sites[step.site] : undefined;
	if (site !== undefined) {
		const sends = watchPackets(({ from }) => from === site.name);
		const votes = watchPackets((packet) => packet.from === site.name && mentions(packet, /vote|skip|final/));
		await awaitCount("at a write", step.afterWrites, SILENCE_MS, watchWrites(site));
		await awaitCount("after a send", step.afterSends, RETURN_MS, sends);
		await awaitCount("after a vote", step.afterVotes, RETURN_MS, votes);
		await awaitCount("after a charge", step.afterCharges, RETURN_MS, watchCharges(site));
		const sumVotes = watchPackets((packet) => hasOwnSumVote(site, packet));
		if (step.afterSumVote) await awaitCount("after a vote on a sum", 1, PATIENCE_MS, sumVotes);
	}
	const reveals = watchPackets(
		(packet) => packet.channel.startsWith("training/") && mentions(packet, /reveal/),
	);
	if (step.atUnmasking) await awaitCount("at an unmasking", 1, PATIENCE_MS, reveals);
	if (step.afterMs !== undefined) await simulation.sleep(step.afterMs);
}

function mentions({ body }: SentPacket, words: RegExp): boolean {
	return words.test(Buffer.from(body).toString("latin1"));
}

function watchWrites({ disk }: Site): Listen {
	return (onEvent) => {
		disk.onWrite = onEvent;
		return () => {
			disk.onWrite = () => {};
		};
	};
}

/** The journal is encrypted, so the disk cannot tell a charge from another write. */
function watchCharges(site: Site): Listen {
	return (onEvent) => {
		const { charge } = Budgets.prototype;
		Budgets.prototype.charge = async function (...parameters) {
			const receipt = await charge.apply(this, parameters);
			if (currentProcess()?.host === site) onEvent();
			return receipt;
		};
		return () => {
			Budgets.prototype.charge = charge;
		};
	};
}

async function isQuiet(stage: Stage): Promise<boolean> {
	if (isActing(stage)) return false;
	const isBusy = async (site: Site) => {
		const { jobs } = await site.call("job.list", {}).catch(() => ({ jobs: [] }));
		return jobs.some(({ state, decision }) => !ENDED.includes(state) && decision !== "rejected");
	};
	if (stage.history.jobs.length > 0)
		for (const site of listAwakeSites(stage)) if (await isBusy(site)) return false;
	return true;
}

/** Resolves with true after a number of events, or with false if they fall silent first. */
function awaitEvents(
	simulation: Simulation,
	events: number,
	silenceMs: number,
	listen: Listen,
): Promise<boolean> {
	return new Promise((resolve) => {
		let cancel = simulation.after(silenceMs, () => finish(false));
		const stopListening = listen(() => {
			cancel();
			if (--events <= 0) finish(true);
			else cancel = simulation.after(silenceMs, () => finish(false));
		});
		function finish(isReached: boolean): void {
			stopListening();
			resolve(isReached);
		}
	});
}
