/** Custom trainers: the organization's own training code, run as a separate process. */

import { z } from "zod";
import { count, jsonObject, shortName, time } from "../common.ts";

export const trainerView = z.object({
	name: shortName,
	folder: z.string(),
	/** The SHA-256 of the folder's code when the trainer was added, in hex. */
	code: z.string(),
	addedAt: time,
	/** How the node starts the process. Absent if it is started manually. */
	start: z.object({ command: z.array(z.string()), directory: z.string() }).optional(),
	/** Whether a process is attached. */
	attached: z.boolean(),
	records: count.optional(),
	/** What `records` counts, which is the attached process's unit of privacy. */
	unit: z.enum(["record", "person"]).optional(),
	/** The `model` section for a job file. */
	model: jsonObject.optional(),
	/** The `training.learningRateFactors` of jobs that leave the learning rate open. */
	learningRateFactors: z.record(z.string(), z.number()).optional(),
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
