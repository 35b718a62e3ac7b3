/** The `bundles` section of node.yaml. */
import { z } from "zod";

const path = z.string().max(4096).startsWith("/", "must be an absolute path");

const settings = z.strictObject({
	records: z
		.record(z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/, "must be a trainer's name"), path)
		.describe(
			"The trainers whose code may come with a job, each with the file or folder that its code may read, such as `ward-cnn: /data/wards.csv`. It must lie outside the data directory.",
		),
	python: path
		.default("/usr/bin/python3")
		.describe(
			"The Python program that runs the code, inside the container if there is one. Its environment needs `althing-node` and all that the code imports. The node installs nothing.",
		),
	readOnly: z
		.array(path)
		.default([])
		.describe(
			"Further files and folders that all code may read under bubblewrap, such as pretrained weights. It can always read /usr and Python's environment.",
		),
	environment: z
		.record(z.string().regex(/^[A-Za-z_]\w*$/, "must be a variable's name"), z.coerce.string())
		.default({})
		.describe("Environment variables for the code, such as `OMP_NUM_THREADS`. Never put a secret here."),
	flowerNodeConfig: z
		.string()
		.min(1)
		.optional()
		.describe(
			"The node configuration of a Flower app besides `data-path`, such as `partition-id=0 num-partitions=3`.",
		),
	startMinutes: z
		.number()
		.positive()
		.max(1440)
		.default(120)
		.describe(
			"How long the code may take to load its libraries and records before the node stops it. It also applies to the trainers that the node starts from `trainer add -- COMMAND`.",
		),
	scratchMiB: z
		.int()
		.min(1)
		.default(1024)
		.describe("The size of /tmp, the only folder that the code can write. It is kept in memory."),
	memoryMiB: z
		.int()
		.min(64)
		.optional()
		.describe(
			"The limit on the data of each of the code's processes under bubblewrap. The default is half of the machine's memory, or of the node's control group.",
		),
	gpus: z
		.array(z.coerce.string().min(1).max(4096))
		.default([])
		.describe(
			"NVIDIA GPUs for the code, such as `/dev/nvidia0`. Each process gets one to itself. With `container`, these are the values of `{gpu}` in its command. Untested on hardware.",
		),
	container: z
		.array(z.string().min(1))
		.min(1)
		.optional()
		.describe(
			"A command that isolates the code in place of bubblewrap, up to the image's name. It must mount `{bundle}` at /althing and `{records}` at `{recordsInside}`, both read-only.",
		),
});

export const bundlesConfig = settings.superRefine(({ gpus, container, memoryMiB }, context) => {
	const refuse = (key: string, message: string) => context.addIssue({ code: "custom", path: [key], message });
	if (new Set(gpus).size < gpus.length) refuse("gpus", "must name each GPU once");
	if (container === undefined) {
		if (!gpus.every((gpu) => /^\/(.+\/)?nvidia\d+$/.test(gpu)))
			refuse("gpus", "must be device files such as /dev/nvidia0");
		return;
	}

	if (container.some((part) => part.includes("{gpu}")) !== gpus.length > 0)
		refuse("container", "must contain {gpu} if bundles.gpus is set, and only then");
	if (memoryMiB !== undefined)
		refuse("memoryMiB", "does not apply to a container. Set the limit in its command");
});
export type BundlesConfig = z.infer<typeof bundlesConfig>;
