/** Custom trainers: the organization's own training code, run as a separate process. */

import { z } from "zod";
import { count, jsonObject, shortName, time } from "../common.ts";

/** A trainer of the organization's own. */
export const trainerView = z.object({
	name: shortName,
	folder: z.string(),
	/** Of the code in the folder when it was added: SHA-256, hex. */
	code: z.string(),
	addedAt: time,
	/** How the node starts the process; absent where people do. */
	start: z.object({ command: z.array(z.string()), directory: z.string() }).optional(),
	/** Whether a process is attached. */
	attached: z.boolean(),
	records: count.optional(),
	/** What goes under `model` in a job's file. */
	model: jsonObject.optional(),
});

export type TrainerView = z.infer<typeof trainerView>;

export interface TrainerService {
	/** Throws `trainer.exists`, `trainer.unreadable_code`. */
	add(params: {
		name: string;
		folder: string;
		start?: { command: string[]; directory: string } | undefined;
	}): Promise<TrainerView>;
	list(): Promise<TrainerView[]>;
	/** Throws `trainer.not_clipped`, `trainer.away`. */
	check(params: { name: string }): Promise<{ readonly norm: number; readonly largest: number }>;
	/** Throws `trainer.not_found`, as `remove` does. */
	show(params: { name: string }): Promise<TrainerView>;
	remove(params: { name: string }): Promise<void>;
}
