/** The interface between the sweep and one protocol: its messages, its scenarios, and how a run is judged. */
import type { z } from "zod";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import type { Envelope, MachineSimulation } from "#testnet/simulate/machines.ts";
import type { JobSimulation } from "../../protocols/training/jobSimulation.ts";

/** The part of a simulation that the sweep uses. */
export type Network<Message> = Pick<
	MachineSimulation<Message, never, never, never>,
	"nowMs" | "at" | "intercept" | "inject" | "transcode" | "onThrow" | "faults" | "separatePayloads"
>;

/** One member's state after a run. */
export interface Outcome {
	/** `done`: it has every result that it is due. `failed`: it ended without. `running`: it has not ended. */
	readonly state: "done" | "failed" | "running";
	/** Results by name (a round, a version). Honest members that have a result of one name must have equal ones. */
	readonly results: Readonly<Record<string, unknown>>;
	/** Members that it blames or excludes in its outputs. The faults that it reported are added by the sweep. */
	readonly blamed?: readonly PeerId[] | undefined;
	/** The public key of each epoch that it adopted, where renewals must keep the key. */
	readonly publicKeys?: readonly string[] | undefined;
}

/** A value that the cheaters learned, or could compute from what they received. */
export interface Opening {
	/** An item of the target's `disclosure`. */
	readonly what: string;
	/** The round, stage or member that it belongs to. Openings are counted for each `what` and `of`. */
	readonly of?: string | undefined;
	/** Equal values count once. */
	readonly value: string;
}

/**
 * Signs one kind of statement. The sweep offers every object that has a signature field, and uses the signer and
 * cheater's key that reproduce the original signature. For any other object a signer may throw or return anything.
 * @param unsigned the object without its signature
 * @param message the whole message that holds it
 * @param to the receiver of the message
 */
export type Signer<Message> = (unsigned: never, key: SigningKey, message: Message, to: PeerId) => Uint8Array;

/** One simulation that is set up and has not run. Members are named by their index in `members`. */
export interface Run<Message> {
	readonly simulation: Network<Message>;
	readonly members: readonly PeerId[];
	/** Set if it runs a whole job, whose rounds test/model compares with the Spin model. */
	readonly job?: JobSimulation;
	/** Signing keys, if the protocol signs. The sweep uses only the cheaters'. */
	readonly keys?: readonly SigningKey[] | undefined;
	readonly signers?: readonly Signer<Message>[] | undefined;
	/** Updates what depends on a changed field (a Merkle root, the hash of a proposal), before signing. */
	amend?(changed: Envelope<Message>, original: Envelope<Message>): Envelope<Message>;
	/** Crashes a member and starts it again. @param isBlank whether it discards its journal */
	restart?(index: number, isBlank: boolean): void;
	/** Runs until the honest members have ended, or until the protocol's bound in virtual time. */
	run(): void;
	outcome(index: number): Outcome;
	/** Whether an honest member's result is correct, computed from the inputs and not by the protocol. */
	isTrue(name: string, result: never, index: number): boolean;
	/** Everything that was opened. @param traffic all messages of the run, as they travelled */
	opened?(traffic: readonly Envelope<Message>[]): readonly Opening[];
	/** The `of` of every opening whose charge an honest member refunded or never made. */
	refunded?(): readonly string[];
	/** Violations of the protocol's further invariants, one sentence each. */
	violations?(traffic: readonly Envelope<Message>[]): readonly string[];
}

/** One configuration of the protocol, and the events that make it send certain messages. */
export interface Scenario<Message> {
	/** Lower case with hyphens. */
	readonly name: string;
	/** The sets of cheaters to try: one for each role, and some of the largest size that the protocol tolerates. */
	readonly coalitions: readonly (readonly number[])[];
	/**
	 * `result`: honest members finish whatever the cheaters do. `end`: they may fail once a cheater deviates.
	 * `end-only`: they may fail without a deviation too, since `start` scripts an attack. `safety`: they finish without
	 * a deviation, and may wait for ever with one, since the protocol has no deadline.
	 */
	readonly guarantees: "result" | "end" | "end-only" | "safety";
	start(cheaters: readonly number[]): Run<Message>;
}

export interface Target<Message> {
	/** The state machines that it runs, as paths under `protocols/`. */
	readonly machines: readonly string[];
	/** Schemas of the messages: objects or unions of objects. */
	readonly schemas: readonly z.ZodType[];
	/** Message kinds that no cheater sends in any scenario, each with the reason. */
	readonly unsent?: Readonly<Record<string, string>>;
	/** Signature fields (`kind.path`) that no signer reproduces, each with the reason. */
	readonly unsigned?: Readonly<Record<string, string>>;
	/** Codes of faults without proof that may name an honest member, each with the reason why that does no harm. */
	readonly suspicions?: Readonly<Record<string, string>>;
	/** The disclosure statement: how many different values of each item may be opened. */
	readonly disclosure?: Readonly<Record<string, number>>;
	/** Tells apart the steps that share a message kind (a turn, a list), so that each gets its own deviations. */
	stepOf?(message: Message): string | number | undefined;
	/** Whether the protocol runs on a job channel with `anyOrder`. Each case then gets a message order of its own. */
	readonly anyOrder?: boolean;
	/** How long honest members wait for a message. */
	readonly deadlineMs: number;
	/** Number of deviations that the test suite samples. */
	readonly sampledRuns: number;
	/** Limits that sample to the cases whose names match, if others cost too much. */
	readonly sampledCases?: RegExp;
	readonly scenarios: readonly Scenario<Message>[];
}
