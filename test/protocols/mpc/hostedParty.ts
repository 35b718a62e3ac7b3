/** Carries out a machine's tasks on a party's host, as the node's worker thread does. */
import assert from "node:assert/strict";
import type { MpcTask, MpcTaskResult } from "#protocols/mpc/index.ts";
import type { PartyHost, Turn } from "#src/techniques/mpc/execution/host.ts";

export type Inputs = Readonly<Record<string, Float64Array>>;

export interface PartySurroundings {
	/** Stored shares by their hash; undefined for a party that does not compute. */
	load(hash: Uint8Array): Uint8Array | undefined;
	/** Called once in each attempt that reaches its inputs. It may return more than the circuit asks for. */
	inputs(): Inputs;
}

export class HostedParty {
	readonly #host: PartyHost;
	#hasInputs = false;

	constructor(host: PartyHost) {
		this.#host = host;
	}

	/** Whether the party has shared its inputs in the current attempt. */
	get hasInputs(): boolean {
		return this.#hasInputs;
	}

	run(task: MpcTask, { load, inputs }: PartySurroundings): MpcTaskResult {
		const host = this.#host;
		switch (task.kind) {
			case "begin":
				this.#hasInputs = false;
				// An encrypted regression continues from these shares.
				assert(task.kept === undefined || load(task.kept) !== undefined);
				return this.#spoken(host.begin(task.stage, task.session), inputs);
			case "turn":
				return this.#spoken(host.hear(task.received), inputs);
			case "disclose":
				return { kind: "disclosed", messages: host.disclose(task.stage, load(task.state) as Uint8Array) };
			case "open":
				return { kind: "opened", result: host.open(task.stage, load(task.state), task.received) };
		}
	}

	#spoken(turn: Turn, inputs: () => Inputs): MpcTaskResult {
		switch (turn.kind) {
			case "inputs":
				this.#hasInputs = true;
				return this.#spoken(this.#host.share(inputs()), inputs);
			case "speak":
				return { ...turn, isPreprocessing: !this.#hasInputs };
			case "listen":
				return turn;
			default:
				return { ...turn, attempt: 0 };
		}
	}
}
