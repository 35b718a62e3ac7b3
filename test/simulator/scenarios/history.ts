/** What a run of a scenario records, and how checks attach to it. Times are simulated ms since the scenario began. */
import type { Simulation, Site } from "../runtime/index.ts";
import type { Action, Fault, Scenario } from "./scenario.ts";

export interface History {
	readonly actions: ActionRecord[];
	readonly jobs: JobRecord[];
	readonly datasets: DatasetRecord[];
	readonly limits: LimitRecord[];
	readonly backups: BackupRecord[];
	readonly faults: FaultRecord[];
	readonly changes: MembershipChange[];
}

/** A change of one site's membership that has begun. A `return` follows a restore. */
export interface MembershipChange {
	readonly kind: "join" | "return" | "departure";
	readonly site: Site;
	/** The site's peer id when the change began. */
	readonly peer: string;
	isFinished: boolean;
	/** Takes the remaining steps, and throws if one fails or takes too long. It can be called again. */
	finish(): Promise<void>;
}

export interface ActionRecord {
	readonly step: Action;
	readonly atMs: number;
	endedAtMs?: number;
	/** `done` means that the node acknowledged all of it. An action that is `refused` or `pending` may have taken effect. */
	outcome: "pending" | "done" | "refused" | "skipped";
	/** The error code of a refusal. */
	code?: string;
	message?: string;
}

/** A job whose submission was acknowledged. */
export interface JobRecord {
	readonly id: string;
	readonly step: Extract<Action, { kind: "train" | "query" | "study" | "trainFile" }>;
	readonly atMs: number;
	/** Absent for `trainFile`. */
	readonly spec?: Record<string, unknown>;
	/** The sites whose operator tried to approve, reject or abort it, and whether the node acknowledged that. */
	readonly decisions: {
		readonly site: number;
		readonly kind: "approve" | "reject" | "abort";
		readonly atMs: number;
		isAcknowledged: boolean;
	}[];
}

/** A name under which a site may hold a file. The names that `trainFile` invents are absent, and mean `patients.csv`. */
export interface DatasetRecord {
	readonly site: number;
	readonly name: string;
	/** Its name in the site's home. */
	readonly file: string;
	readonly atMs: number;
	isAcknowledged: boolean;
}

/** An acknowledged limit. A restore brings back the one from the time of its backup. */
export interface LimitRecord {
	readonly site: number;
	readonly file: string;
	readonly account: string;
	readonly epsilon: number;
	readonly atMs: number;
}

/** A backup that was reported as good. */
export interface BackupRecord {
	readonly site: number;
	readonly path: string;
	/** When the command began. */
	readonly atMs: number;
	/** Each attempt to restore it, which began by erasing the site's disk. `code` tells why `althing restore` failed. */
	readonly restores: { readonly atMs: number; isRestored: boolean; isUnfrozen: boolean; code?: string }[];
}

export interface FaultRecord {
	readonly step: Fault;
	readonly atMs: number;
	/** Absent while the fault holds. */
	endedAtMs?: number;
	/** The file in which a bit was flipped, relative to the data directory. */
	file?: string;
}

export interface Run {
	readonly scenario: Scenario;
	readonly simulation: Simulation;
	/** The charter's rules that differ from the defaults. */
	readonly rules: Record<string, unknown>;
	/** Grows while the steps are played. */
	readonly history: History;
	/** Ends a fault that still holds, and starts the node if the fault had stopped it. */
	repair(fault: FaultRecord): Promise<void>;
	/** Counts an event for the report, by a name such as `cause/approval`. */
	count(name: string): void;
	/** Returns a site's number in the scenario. */
	findIndex(site: Site): number;
}

export interface Violation {
	/** Names the kind of failure, without ids or figures. Shrinking keeps it, and reports group by it. */
	readonly code: string;
	readonly message: string;
}

/**
 * Checks are attached when the members are running, before the first step. They judge in their order, once the last step
 * has begun, every temporary fault has been repaired, and the actions have returned or run out of patience. Jobs may
 * still be running then, so a check waits for what it needs. It may also apply remedies.
 */
export interface Check {
	readonly name: string;
	attach(run: Run): () => Promise<readonly Violation[]>;
}
