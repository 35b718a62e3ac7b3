/** What the command line asks of the testnet, which is not part of the node. */
import type { OpenJob } from "#src/catalog/protocolChoice.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { RpcClient } from "../../rpc/client.ts";

/** One job for a testnet with mock rows. */
export interface MockRun {
	readonly set: string;
	readonly job: OpenJob;
	/** The job's effective schema. */
	readonly schema: DatasetSchema;
	/** The organizations' names, the submitter's first. */
	readonly members: readonly string[];
	/** The charter's rules. By default, they allow every job. */
	readonly rules: JsonObject | undefined;
	/** The number of rows at each organization. */
	readonly rows: number;
	/** Receives the testnet's progress. */
	note(text: string): void;
	/** Receives the completed job, while the submitter's node still runs. */
	conclude(client: RpcClient, job: JobDetail): Promise<void>;
}

/** Runs the testnet with its arguments. With `mock`, it throws its errors instead of printing them. @returns the exit code */
export type LaunchTestnet = (args: readonly string[], mock?: MockRun) => Promise<number>;
