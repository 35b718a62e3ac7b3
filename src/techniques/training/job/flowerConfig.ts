/** `model.flower`: the configuration that the node passes to a Flower app. */
import { z } from "zod";

const scalar = z.union([z.string().max(4096), z.number(), z.boolean()]);
const config = z
	.record(z.string().max(256), z.union([scalar, z.array(scalar).max(256)]))
	.refine((values) => Object.keys(values).length <= 256, "must have at most 256 keys");

export const flowerSchema = z.strictObject({
	runConfig: config.describe("The app's `context.run_config`."),
	trainConfig: config.describe("The `ConfigRecord` of each train message, without `server-round`."),
	evaluateConfig: config
		.optional()
		.describe("The `ConfigRecord` of each evaluate message. Absent if the app does not evaluate."),
});

export type FlowerChoice = z.infer<typeof flowerSchema>;
