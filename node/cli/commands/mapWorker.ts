/** `althing map-worker`: what a Ray worker runs for the node. */
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import type { Bind } from "../common/session.ts";

export function registerMapWorker(program: Command, bind: Bind): void {
	bind(
		program
			.command("map-worker", { hidden: true })
			.description("internal command that Ray runs on its workers to read files for a node")
			.addHelpText("after", "\nALTHING_CLUSTER_KEY_FILE names the worker's copy of the cluster's key."),
		async () => {
			if (process.stdin.isTTY)
				throw new AlthingError("usage.invalid", "Ray starts this command. See docs/how-to/ray.md.");
			const { serveMapTasks } = await import("../../data/cluster/mapProcess.ts");
			await serveMapTasks(process.stdin, process.stdout, process.env.ALTHING_CLUSTER_KEY_FILE ?? "");
		},
	);
}
