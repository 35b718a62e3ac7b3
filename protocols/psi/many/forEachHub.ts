/**
 * One party's side of over-threshold PSI (`results.atLeast`). Each recipient is the hub of its own session,
 * in which it finds the keys that enough other parties hold. The sessions run concurrently.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Effects, Machine, PersistedStep } from "../../contract.ts";
import { EffectCollector } from "../../effects.ts";
import type { Learned } from "../writeAhead.ts";
import type { ManyOptions, ManyOutput, ManyTask, ManyTaskResult, Step } from "./contract.ts";
import type { ManyMessage } from "./messages.ts";
import type { Side } from "./side.ts";
import { encodeWriteAhead, recordsOfPart, standingIn } from "./writeAhead.ts";

type Collector = EffectCollector<ManyMessage, ManyTask, ManyOutput, PersistedStep>;
type AllSteps = Effects<ManyMessage, ManyTask, ManyOutput, PersistedStep>;

export class ForEachHub implements Machine<ManyMessage, ManyTask, ManyTaskResult, ManyOutput, PersistedStep> {
	/** This party's side of each comparison, by the hub's party index. */
	readonly #sides: ReadonlyMap<number, Side>;
	readonly #own: Side | undefined;
	/** The parties that each session is waiting for. */
	readonly #missing = new Map<number, readonly PeerId[]>();
	#isDone: boolean;
	#isEnded = false;

	/** @throws AlthingError `psi.bad_record`, `psi.lost_result` */
	constructor(options: ManyOptions, sideOf: (options: ManyOptions) => Side) {
		const { parties, recipients, planHash, writeAheads, self } = options;
		this.#isDone = standingIn(writeAheads).isOver;
		this.#sides = new Map(
			recipients.map((hub) => {
				const place = parties.indexOf(hub);
				const side = sideOf({
					...options,
					parties: [hub, ...parties.filter((peer) => peer !== hub)],
					recipients: [hub],
					planHash: hashFields("althing/psi-part/1", planHash, hub),
					writeAheads: recordsOfPart(writeAheads, place),
				});
				return [place, side] as const;
			}),
		);
		this.#own = this.#sides.get(parties.indexOf(self.peer));
	}

	/** Whether all sessions are finished at this party. */
	get done(): boolean {
		return this.#isDone;
	}

	get learned(): Learned | undefined {
		return this.#own?.learned;
	}

	start(nowMs: number): AllSteps {
		if (this.#isDone) return { output: [{ kind: "done" }] };
		return this.#ofAll((side) => side.start(nowMs));
	}

	connectivity(peer: PeerId, connected: boolean, nowMs: number): AllSteps {
		return this.#ofAll((side) => side.connectivity(peer, connected, nowMs));
	}

	receive(from: PeerId, message: ManyMessage, nowMs: number): AllSteps {
		const out = new EffectCollector<ManyMessage, ManyTask, ManyOutput, PersistedStep>();
		const side = message.kind === "part" ? this.#sides.get(message.hub) : undefined;
		if (message.kind === "part" && side !== undefined)
			this.#take(out, message.hub, side.receive(from, message.message, nowMs));
		else {
			const what = `${from} sent a message for a comparison that is not part of this job`;
			out.fault({ peer: from, code: "psi.malformed", message: what, proof: false });
		}
		return out.effects();
	}

	expired(timerId: string, nowMs: number): AllSteps {
		return this.#ofOne(timerId, (side, id) => side.expired(id, nowMs));
	}

	completed(workId: string, result: ManyTaskResult | Error, nowMs: number): AllSteps {
		return this.#ofOne(workId, (side, id) => side.completed(id, result, nowMs));
	}

	#ofAll(step: (side: Side) => Step): AllSteps {
		const out = new EffectCollector<ManyMessage, ManyTask, ManyOutput, PersistedStep>();
		for (const [hub, side] of this.#sides) this.#take(out, hub, step(side));
		return out.effects();
	}

	/** @param named an ID prefixed with the hub's index */
	#ofOne(named: string, step: (side: Side, id: string) => Step): AllSteps {
		const out = new EffectCollector<ManyMessage, ManyTask, ManyOutput, PersistedStep>();
		const end = named.indexOf("/");
		const hub = Number(named.slice(0, end));
		const side = this.#sides.get(hub);
		if (side !== undefined) this.#take(out, hub, step(side, named.slice(end + 1)));
		return out.effects();
	}

	#take(out: Collector, hub: number, step: Step): void {
		for (const { record, blob } of step.persist ?? [])
			out.persist({ record: encodeWriteAhead({ kind: "part", hub, record }), blob });
		for (const { to, message } of step.send ?? []) out.send(to, { kind: "part", hub, message });
		for (const { id, afterMs } of step.setTimer ?? []) out.timer(`${hub}/${id}`, afterMs);
		for (const { id, task } of step.work ?? []) out.work(`${hub}/${id}`, task);
		for (const fault of step.faults ?? []) out.fault(fault);
		for (const output of step.output ?? []) this.#tell(out, hub, output);
	}

	/** Merges the sessions' outputs into one status. */
	#tell(out: Collector, hub: number, output: ManyOutput): void {
		const wasWaiting = this.#missing.size > 0;
		switch (output.kind) {
			case "again":
				out.output(output);
				return;
			case "waits":
				this.#missing.set(hub, output.missing);
				if (!wasWaiting) out.output(output);
				return;
			case "continues":
				this.#missing.delete(hub);
				if (wasWaiting && this.#missing.size === 0) out.output(output);
				return;
			case "ended":
				if (!this.#isEnded) out.output(output);
				this.#isEnded = true;
				return;
			case "done":
				this.#missing.delete(hub);
				if (wasWaiting && this.#missing.size === 0) out.output({ kind: "continues" });
				if (this.#isDone || [...this.#sides.values()].some(({ done }) => !done)) return;
				this.#isDone = true;
				out.persist({ record: encodeWriteAhead({ kind: "over" }) });
				out.output(output);
		}
	}
}
