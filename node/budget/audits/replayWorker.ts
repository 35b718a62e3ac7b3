/** The worker thread that runs passes of the ledger's audit, one after the other. */
import type { Block } from "../../store/journalArchive.ts";
import { serveTasks } from "../../workers/serveTasks.ts";
import { type Reading, type Replayed, type ReplayOrder, replay, type Wanted } from "./replay.ts";

/** Begins a pass, or gives it the block that it wanted. */
export type ReplayTask = { readonly order: ReplayOrder } | { readonly block: Block | undefined };
export type ReplayStep = IteratorResult<Wanted, Replayed>;

let pass: Reading<Replayed>;

serveTasks<ReplayTask, ReplayStep>((task) => {
	if ("block" in task) return { result: pass.next(task.block) };

	pass = replay(task.order);
	return { result: pass.next() };
});
