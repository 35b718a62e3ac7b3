/** `althing data publish` and `unpublish`. */
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";

export function registerPublishing(data: Command, bind: Bind): void {
	bind<{ accept?: true }>(
		data
			.command("publish <name>")
			.description("publish a dataset's name and public schema to the federation")
			.option("--accept", "publish the schema even if it seems to be derived from the private records"),
		async ({ client, out }, [name = ""], { accept }) => {
			const answer = await (await client()).call("data.publish", { name, ...(accept && { accept }) });
			out.result(answer, () => publishedText(name));
		},
	);

	bind(
		data.command("unpublish <name>").description("withdraw a published schema"),
		async ({ client, out }, [name = ""]) => {
			const answer = await (await client()).call("data.unpublish", { name });
			out.result(answer, () => `${name} is not published. Members may have kept an earlier copy.`);
		},
	);
}

/** Publishes a dataset for `data add --publish`. An error says that the dataset stays registered. */
export async function publishAdded(node: RpcClient, name: string, out: Output): Promise<void> {
	try {
		await node.call("data.publish", { name });
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		throw new AlthingError(error.code, `${name} was added, but not published. ${error.message}`, error.facts);
	}
	out.note(publishedText(name));
}

function publishedText(name: string): string {
	return `Published the schema of ${name}. Members can see its column names, descriptions, bounds and categories.`;
}
