/** What the node and its workers say to each other, sealed and unsealed. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { TransferredError } from "../../workers/messages.ts";
import type { MapTask, StreamedSet } from "../streaming/streamTasks.ts";

/** A dataset without its keys. */
export type ProbedSet = Pick<StreamedSet, "location" | "settings">;

export type Request =
	| { readonly task: MapTask }
	/** Fails if the worker cannot read one of these datasets. */
	| { readonly probe: readonly ProbedSet[] };

export type Answer = { readonly result: unknown } | { readonly error: TransferredError };

/** Why a task has no sealed answer. Ray sees these, so they are fixed words. */
export const faultSchema = z.enum(["no_program", "no_key", "other_key", "lost"]);
export type Fault = z.infer<typeof faultSchema>;

/** @param host the worker's name, as Ray reports it */
export function faultError(fault: Fault, host: string): AlthingError {
	switch (fault) {
		case "no_program":
			return new AlthingError(
				"cluster.not_installed",
				`Ray worker ${host} cannot run \`althing map-worker\`. Install the node's package there, on the PATH of \`ray start\`.`,
			);
		case "no_key":
			return new AlthingError(
				"cluster.bad_key_file",
				`Ray worker ${host} has no usable key file. Before \`ray start\`, set ALTHING_CLUSTER_KEY_FILE to a copy of the node's key file, with mode 0600.`,
			);
		case "other_key":
			return new AlthingError(
				"cluster.other_key",
				`Ray worker ${host} cannot decrypt the node's tasks. Give it a copy of \`data.ray.keyFile\`.`,
			);
		case "lost":
			return new AlthingError(
				"cluster.task_lost",
				"Ray gave up on a task, because its workers kept exiting. Check their memory and Ray's logs, and try again.",
			);
	}
}
