/**
 * A scenario is plain JSON: a federation and a list of steps. Sites are numbered from 0. A step that has lost its
 * precondition is skipped, so any sublist of the steps is a scenario too.
 */
import type { UnsyncedFate } from "../runtime/disk/disk.ts";
import type { Cut } from "../runtime/network/wires.ts";

export interface Scenario {
	/** Decides keys, noise, latencies and the order of events. */
	readonly seed: number;
	/** The number of members at the start, each with the file `patients.csv` registered as `patients`. */
	readonly members: number;
	/** `sumsOfTwo` needs 60% of the members in a sum instead of 80%. Two members always have sums of two. */
	readonly charter: "default" | "sumsOfTwo";
	/** Whether the charter also allows jobs without differential privacy. */
	readonly allowsExact?: boolean;
	/** Whether the scenario founds the federation itself, instead of starting from a copy. */
	readonly isFresh?: boolean;
	/** The sites that do not approve jobs automatically. */
	readonly manual?: readonly number[];
	/** The number of jobs that each founding member runs at once, if not the default. */
	readonly slots?: number;
	readonly steps: readonly Step[];
}

/** Steps begin in order. Each waits for all that it names, counted from the beginning of the previous step. */
export interface Wait {
	/** First waits until the earlier actions have returned and their jobs have ended, or for a few minutes at most. */
	readonly afterQuiet?: boolean;
	/** Then waits for this many packets of jobs, or until the jobs fall silent. */
	readonly afterPackets?: number;
	/** Then waits for this many writes and syncs on the disk of the step's site, or until that disk falls silent. */
	readonly afterWrites?: number;
	/** Then waits until the step's site has sent this many packets of jobs, or packets with a vote, or has made this many charges. */
	readonly afterSends?: number;
	readonly afterVotes?: number;
	readonly afterCharges?: number;
	/** Then waits until the step's site sends its own vote on a round's sum. */
	readonly afterSumVote?: boolean;
	/** Then waits until the first member reveals the secrets that unmask a decided sum. */
	readonly atUnmasking?: boolean;
	readonly afterMs?: number;
}

export type Step = Wait & (Action | Fault);

/** A job without `epsilon` is exact. `label` is how later steps refer to it. */
export interface JobStep {
	readonly site: number;
	readonly label: number;
	readonly dataset: string;
	readonly epsilon?: number;
	readonly waitsForAll?: boolean;
}

/** What a person does at a site. */
export type Action =
	| ({ readonly kind: "train"; readonly rounds: number } & JobStep)
	| ({ readonly kind: "query" | "study" } & JobStep)
	/** `althing train FILE --federation`, which every partner approves with its own `patients.csv`. */
	| {
			readonly kind: "trainFile";
			readonly site: number;
			readonly label: number;
			readonly epsilon: number;
			readonly ignore?: string | undefined;
	  }
	| { readonly kind: "approve" | "reject" | "abort"; readonly site: number; readonly label: number }
	/** Every running site registers a file under this name. Equal file names at one site mean equal records. */
	| { readonly kind: "register"; readonly dataset: string; readonly file: string }
	/** Sets the limit of the budget that `patients.csv` is charged to. */
	| { readonly kind: "limit"; readonly site: number; readonly epsilon: number }
	/** `restore` replaces the disk by the last good backup, has the partners approve, and unfreezes. */
	| { readonly kind: "backUp" | "restore" | "freeDisk" | "leave"; readonly site: number }
	/** `site` invites a new site, which takes the next number. */
	| { readonly kind: "join"; readonly site: number }
	| { readonly kind: "remove"; readonly site: number; readonly other: number };

/** What goes wrong. It is repaired after `forMs`, or never if that is absent. */
export type Fault = { readonly site: number; readonly forMs?: number } & (
	| { readonly kind: "kill" | "stop" | "pause" | "loseDisk" }
	| { readonly kind: "powerCut"; readonly unsynced: UnsyncedFate }
	| { readonly kind: "cut"; readonly other: number; readonly how: Cut; readonly isOneWay?: boolean }
	/** Separates `site` and `others` from the rest. */
	| { readonly kind: "partition"; readonly others: readonly number[]; readonly how: Cut }
	| { readonly kind: "flap"; readonly other: number; readonly downMs: number; readonly upMs: number }
	| { readonly kind: "slowLink"; readonly other: number; readonly latencyMs: number }
	| { readonly kind: "slowSite"; readonly contributionMs: number }
	| { readonly kind: "clock"; readonly offsetMs: number }
	/**
	 * With `keepsFilling`, another program takes whatever the node frees, such as its reserve. Unless it `isLarge`, the disk
	 * shrinks to the node's files. The node then gives up most of its reserve, and has space again for a while.
	 */
	| {
			readonly kind: "fullDisk";
			readonly freeBytes: number;
			readonly keepsFilling?: boolean;
			readonly isLarge?: boolean;
	  }
	/** Every write fails while it lasts. */
	| { readonly kind: "ioError" }
	/** `position`, from 0 to 1, chooses among the files of the store. It is never repaired. */
	| { readonly kind: "flipBit"; readonly position: number }
);

export type StepKind = Step["kind"];
