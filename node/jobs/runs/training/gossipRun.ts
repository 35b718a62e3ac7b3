/** Runs decentralized (gossip) training on this node. */

import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import type { PersistedStep } from "#protocols/contract.ts";
import { charterHash } from "#protocols/federation/index.ts";
import {
	bytesNeeded,
	decodeGossipMessage,
	encodeGossipMessage,
	GossipJob,
	type GossipMessage,
	type GossipOutput,
	type GossipTask,
	type GossipTaskResult,
} from "#protocols/gossip/index.ts";
import type { Wait } from "#protocols/wait.ts";
import type { GossipPlan } from "#src/techniques/training/gossip/gossipPlan.ts";
import { drawTopology, type Neighbour, neighboursOf } from "#src/techniques/training/gossip/topology.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import { ChannelRun } from "../channelRun.ts";
import { JobChannel } from "../jobChannel.ts";
import type { JobEventData } from "../jobEvents.ts";
import {
	channelOf,
	paymentOf,
	type RunKind,
	type RunSurroundings,
	type RunView,
	type StartedJob,
	storedFor,
} from "../run.ts";
import { GossipWork } from "./gossipWork.ts";

const NAME = defineRecordKind("gossip", "discard");

export function gossipRuns(site: LocalWork): RunKind {
	const work = new GossipWork(site);
	return {
		name: NAME,
		open: (job, node) => GossipRun.open(job as StartedJob<GossipPlan>, node, work),
		recover: (jobId, records) => work.recover(jobId, records),
		lacks: (gone, { participants }) => (participants.length - gone.length < 2 ? gone : []),
		// Gossip rounds keep nothing in memory.
		forget: () => {},
	};
}

class GossipRun extends ChannelRun<GossipPlan> {
	readonly #work: GossipWork;
	readonly #machine: GossipJob;
	readonly #neighbours: readonly Neighbour[];
	readonly #spectralGap: number;
	protected readonly channel: JobChannel<
		GossipMessage,
		GossipTask,
		GossipTaskResult,
		GossipOutput,
		PersistedStep
	>;

	/** @throws AlthingError `gossip.bad_topology`, `gossip.bad_record`, `gossip.lost_state` */
	static async open(
		job: StartedJob<GossipPlan>,
		node: RunSurroundings,
		work: GossipWork,
	): Promise<GossipRun> {
		return new GossipRun(job, node, work, await storedFor(bytesNeeded(job.records), node));
	}

	private constructor(
		job: StartedJob<GossipPlan>,
		node: RunSurroundings,
		work: GossipWork,
		stored: ReadonlyMap<string, Uint8Array>,
	) {
		super(job, node);
		const { self, charter } = node;
		const { jobId, spec, participants, seed: beacon, plan } = job;
		const topology = drawTopology(participants, plan.degree, { jobId, beacon });
		this.#work = work;
		this.#spectralGap = topology.spectralGap;
		this.#neighbours = neighboursOf(topology, self.peer);
		this.#machine = new GossipJob({
			self,
			federationId: job.federationId,
			jobId,
			configHash: hashFields("althing/gossip-session/1", plan.hash, charterHash(charter), beacon),
			neighbours: this.#neighbours,
			rounds: plan.rounds,
			modelBytes: plan.modelBytes,
			phaseTimeoutMs: spec.aggregation.phaseTimeoutMs,
			initialState: plan.initialState(jobId, beacon, job.startingParameters),
			writeAheads: job.records,
			stored,
		});
		this.channel = new JobChannel(this.#machine, node, {
			name: channelOf({ name: NAME }, jobId),
			encode: encodeGossipMessage,
			decode: decodeGossipMessage,
			execute: (task) => work.execute(job, task),
			onOutput: (output) => this.#onOutput(output),
		});
	}

	get round(): number {
		return this.#machine.round;
	}

	override start(): void {
		for (const { peer, connected } of this.node.network.peers()) this.connectivity(peer, connected);
		this.channel.start();
	}

	/** A round needs one neighbor, and the graph never changes. */
	lacks(gone: readonly PeerId[]): readonly PeerId[] {
		const neighbours = this.#neighbours.map(({ peer }) => peer);
		return neighbours.every((peer) => gone.includes(peer)) ? neighbours : [];
	}

	wait(): Wait {
		return this.#machine.wait;
	}

	override view(): RunView {
		return { neighbours: [...this.#neighbours], spectralGap: this.#spectralGap };
	}

	async #onOutput(output: GossipOutput): Promise<void> {
		const { onEvent } = this.node;
		switch (output.kind) {
			case "released": {
				const { round } = output;
				const charges = await this.#work.released(this.job.jobId, round);
				await onEvent({ kind: "paid", payment: paymentOf(this.job.plan, round, charges) });
				return;
			}
			case "round":
				await this.#onRound(output);
				return;
			case "skipped":
				await onEvent({ kind: "told", event: skippedEvent(output) });
				return;
			case "isolated":
				await onEvent({ kind: "waits", reason: "no neighbor is reachable; the job resumes automatically" });
				return;
			case "withdrawn":
				await onEvent({ kind: "told", event: withdrawnEvent(output) });
				await onEvent(output);
				return;
			case "done":
				await onEvent({ kind: "done" });
				return;
		}
	}

	/** Reports a completed exchange. Its state is this node's own model, which no other node has. */
	async #onRound({
		round,
		mixed,
		metrics,
		state,
		released,
	}: Extract<GossipOutput, { kind: "round" }>): Promise<void> {
		const { self, onEvent } = this.node;
		const stateHash = sha256(state);
		if (released) await onEvent({ kind: "continues" });
		await onEvent({
			kind: "round",
			finished: {
				round,
				attempt: 0,
				outcome: "released",
				invited: [self.peer, ...this.#neighbours.map(({ peer }) => peer)],
				survivors: [self.peer, ...mixed],
				metrics,
				// The metrics come from local records without noise, so they stay out of the model card.
				commonMetrics: {},
				stateHash,
				resultHash: stateHash,
				usage: this.channel.usage(),
				payment: { charges: [], mechanism: {} },
			},
		});
	}
}

function skippedEvent({ from, to }: Extract<GossipOutput, { kind: "skipped" }>): JobEventData {
	const message = `most neighbors are at round ${to + 1}, so this node skips rounds ${from + 1} to ${to}`;
	return { type: "job.skipped", data: { message, from, to } };
}

function withdrawnEvent({ round, code, reason }: Extract<GossipOutput, { kind: "withdrawn" }>): JobEventData {
	const message = `this node releases no model in round ${round + 1}: ${reason}`;
	return { type: "job.withdrawn", data: { message, round, code, reason } };
}
