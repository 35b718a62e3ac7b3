/** Machines of jobs as simulations drive them. */
import { type ByteParts, joined } from "../../crypto/encoding/byteParts.ts";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { blobName } from "../../crypto/primitives/blobName.ts";
import type { Effects, Machine, PeerId, PersistedStep } from "../../protocols/contract.ts";

/** A task, and whose it is. */
export interface OwnedTask<Task> {
	readonly peer: PeerId;
	readonly task: Task;
}

/** Stores what is promised under its hash, as a node does, and names whose task it is. @param disk of that peer */
export function owned<Message, Task, Output>(
	peer: PeerId,
	disk: Map<string, Uint8Array>,
	effects: Effects<Message, Task, Output, PersistedStep<ByteParts>>,
): Effects<Message, OwnedTask<Task>, Output> {
	return {
		...effects,
		work: effects.work?.map(({ id, task }) => ({ id, task: { peer, task } })),
		persist: effects.persist?.map(({ record, blob }) => {
			if (blob !== undefined) disk.set(toHex(blobName(blob)), joined(blob));
			return record;
		}),
	};
}

export function ownedMachine<Message, Task, Result, Output>(
	peer: PeerId,
	disk: Map<string, Uint8Array>,
	job: Machine<Message, Task, Result, Output, PersistedStep<ByteParts>>,
): Machine<Message, OwnedTask<Task>, Result, Output> {
	return {
		start: (nowMs) => owned(peer, disk, job.start(nowMs)),
		receive: (from, message, nowMs, blob) => owned(peer, disk, job.receive(from, message, nowMs, blob)),
		expired: (id, nowMs) => owned(peer, disk, job.expired(id, nowMs)),
		completed: (id, result, nowMs) => owned(peer, disk, job.completed(id, result, nowMs)),
	};
}
