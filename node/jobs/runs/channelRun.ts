/** The base class of runs that drive one protocol over the job's channel. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { Packet } from "../../network/port.ts";
import type { RoundUsage } from "./roundMeter.ts";
import type { Run, RunSurroundings, RunView, StartedJob } from "./run.ts";

/** The part of a `JobChannel` that does not depend on the protocol's types. */
export interface RunChannel {
	start(): void;
	receive(from: PeerId, packet: Packet): boolean;
	connectivity(peer: PeerId, connected: boolean): void;
	usage(): RoundUsage;
	stop(): Promise<void>;
}

export abstract class ChannelRun<Plan extends JobPlan = JobPlan> implements Run {
	protected readonly job: StartedJob<Plan>;
	protected readonly node: RunSurroundings;
	protected abstract readonly channel: RunChannel;
	abstract readonly round: number;

	protected constructor(job: StartedJob<Plan>, node: RunSurroundings) {
		this.job = job;
		this.node = node;
	}

	start(): void | Promise<void> {
		this.channel.start();
	}

	receive(from: PeerId, packet: Packet): boolean {
		return this.channel.receive(from, packet);
	}

	connectivity(peer: PeerId, connected: boolean): void {
		this.channel.connectivity(peer, connected);
	}

	view(): RunView {
		return {};
	}

	stop(): Promise<void> {
		return this.channel.stop();
	}
}
