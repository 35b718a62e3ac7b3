/** The `bundles` section of node.yaml. */
import { z } from "zod";

const path = z.string().max(4096).startsWith("/", "must be an absolute path");

const settings = z.strictObject({
	records: z
		.record(z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/, "must be a trainer's name"), path)
		.describe(
			"Maps the name of each trainer whose code may be sent with a job to the file or folder that the code may read, such as `ward-cnn: /data/wards.csv`. The path must be outside the data directory.",
		),
	python: path
		.default("/usr/bin/python3")
		.describe(
			"The Python interpreter that runs a job's code, inside the container if there is one. Its environment needs `althing-node` and every package that the code imports. The node installs nothing.",
		),
	readOnly: z
		.array(path)
		.default([])
		.describe(
			"Additional files and folders that any job's code may read in the bubblewrap sandbox, such as pretrained weights. It can always read /usr and Python's environment.",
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
			"Entries to add to a Flower app's `node_config`, in addition to `data-path`, such as `partition-id=0 num-partitions=3`.",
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
		.describe(
			"The size of the sandbox's /tmp, in MiB. It is the only folder that a job's code can write to. It is kept in memory.",
		),
	memoryMiB: z
		.int()
		.min(64)
		.optional()
		.describe(
			"The memory limit (data segment size) of each process in the bubblewrap sandbox, in MiB. The default is half of the machine's memory, or half of the node's cgroup limit.",
		),
	gpus: z
		.array(z.coerce.string().min(1).max(4096))
		.default([])
		.describe(
			"NVIDIA GPUs for the code, such as `/dev/nvidia0`. Each process gets exclusive use of one. With `container`, the assigned GPU replaces `{gpu}` in the command. This has not been tested on real GPUs.",
		),
	container: z
		.array(z.string().min(1))
		.min(1)
		.optional()
		.describe(
			"A container command that runs a job's code instead of bubblewrap. Give its arguments up to and including the image name. It must mount `{bundle}` at /althing and `{records}` at `{recordsInside}`, both read-only.",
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
		refuse("container", "must contain {gpu} if and only if bundles.gpus is set");
	if (memoryMiB !== undefined)
		refuse("memoryMiB", "does not apply to a container. Set the limit in its command");
});
export type BundlesConfig = z.infer<typeof bundlesConfig>;
