/** One party of an encrypted regression, in the worker thread that holds its columns and keys. */
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { ComputingHost, Turn } from "../../mpc/execution/host.ts";
import type { Exchange } from "./exchange.ts";
import { type Part, read, say } from "./messages.ts";
import { isLast } from "./plan.ts";
import type { EncryptedJob } from "./specification.ts";
import { trainStage } from "./training.ts";
import type { StageRecords } from "./workerTasks.ts";

export interface EncryptedSetting {
	readonly spec: EncryptedJob;
	/**
	 * The number of computing parties: the submitter, which holds the labels, and the other organization with
	 * columns.
	 */
	readonly parties: number;
	readonly participants: number;
	readonly party: number;
}

interface Begun {
	readonly stage: number;
	readonly session: Uint8Array;
	readonly before: Part | undefined;
	readonly exchange?: Exchange<Part>;
}

const NOTHING = new Uint8Array();

export class EncryptedParty implements ComputingHost {
	readonly #setting: EncryptedSetting;
	#begun: Begun | undefined;

	constructor(setting: EncryptedSetting) {
		this.#setting = setting;
	}

	async begin(stage: number, session: Uint8Array, kept?: Uint8Array): Promise<Turn> {
		// Free the keys of an abandoned attempt.
		await this.#begun?.exchange?.return(undefined as never);
		if (this.#setting.party >= this.#setting.parties) return { kind: "shared", messages: [] };
		this.#begun = { stage, session, before: kept === undefined ? undefined : read("part", kept) };
		return { kind: "inputs", wanted: new Map() };
	}

	/** @param records a {@link StageRecords} */
	share(records: object): Promise<Turn> {
		if (this.#begun === undefined) throw interrupted();
		const { stage, before } = this.#begun;
		const exchange = trainStage(this.#setting.spec, stage, records as StageRecords, before);
		this.#begun = { ...this.#begun, exchange };
		return this.#turn(this.#begun, exchange.next(NOTHING));
	}

	hear(received: readonly Uint8Array[]): Promise<Turn> {
		if (this.#begun?.exchange === undefined) throw interrupted();
		const said = received[1 - this.#setting.party] as Uint8Array;
		return this.#turn(this.#begun, this.#begun.exchange.next(said));
	}

	/** Returns this party's part of the model, after the last stage. */
	disclose(stage: number, kept: Uint8Array): readonly Uint8Array[] {
		const { spec, participants } = this.#setting;
		return Array.from({ length: participants }, () => (isLast(spec, stage) ? kept : NOTHING));
	}

	open(stage: number, _kept: Uint8Array | undefined, received: readonly Uint8Array[]): Uint8Array {
		if (!isLast(this.#setting.spec, stage)) return say("result", { parts: [] });
		for (const part of received) read("part", part);
		return say("result", { parts: [...received] });
	}

	async #turn({ stage, session }: Begun, next: ReturnType<Exchange<Part>["next"]>): Promise<Turn> {
		const { done, value } = await next;
		if (done !== true)
			return { kind: "speak", messages: this.#setting.party === 0 ? [NOTHING, value] : [value, NOTHING] };
		this.#begun = undefined;
		const common = hashFields("althing/encrypted-stage/1", session, stage);
		return { kind: "computed", state: say("part", value), common };
	}
}

function interrupted(): AlthingError {
	return new AlthingError(
		"encryption.interrupted",
		"the worker thread that held this organization's keys was terminated, so the stage restarts",
	);
}
