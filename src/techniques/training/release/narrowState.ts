/** The part of the global state from which the scales of a narrow ring without noise follow. It holds only public values. */
import { z } from "zod";

export const narrowStateSchema = z.strictObject({
	/** The L2 norm that each segment of the next sum is expected to have, in real units. */
	norms: z.array(z.number().nonnegative()).max(4096),
	/** The number of times that a lost sum has made a round use the full ring. */
	setbacks: z.int().min(0),
	/** With a norm bound, whether every update of the last round was far below it. */
	isBoundLoose: z.boolean(),
	/** Whether the last sum was too short for the scales that its round had, or would have had in the narrow ring. */
	isCoarse: z.boolean(),
});

export type NarrowState = z.infer<typeof narrowStateSchema>;
