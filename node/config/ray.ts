/** The `data.ray` section of node.yaml. */
import { z } from "zod";

export const rayConfig = z.strictObject({
	// Ray would take `local` as an order to start a cluster, and `auto` as one to look for any.
	address: z
		.string()
		.regex(/^(ray:\/\/)?(\w[\w.-]*|\[[0-9a-fA-F:]+\]):\d{1,5}$/, "must be HOST:PORT or ray://HOST:PORT")
		.describe(
			"The address of the Ray head node: `HOST:6379` if this machine has joined it, or `ray://HOST:10001` to connect from outside with Ray Client.",
		),
	keyFile: z
		.string()
		.min(1)
		.default("cluster.key")
		.describe(
			"The file with the key that encrypts tasks, as 64 hexadecimal digits. The path is relative to the data directory. Every worker needs a copy.",
		),
	python: z
		.string()
		.min(1)
		.default("python3")
		.describe(
			"The Python interpreter on this machine. Its Python and Ray versions must match the cluster's.",
		),
});
export type RayConfig = z.infer<typeof rayConfig>;
