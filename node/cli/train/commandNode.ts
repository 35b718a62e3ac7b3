/** Provides a node for one command: the running node, or a temporary one that stops afterward. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { CONFIG_FILE } from "../../api/paths.ts";
import { becomeOwnerOf } from "../../lifecycle/directoryOwner.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { runningNode, type Session } from "../common/session.ts";
import { isStartedBySystemd } from "../operations/background.ts";
import {
	chooseNewPassphrase,
	describeStoredPassphrase,
	readNodePassphrase,
	storePassphrase,
} from "../operations/storedPassphrase.ts";

/**
 * @param options.passphraseFile used if the node is not running
 * @throws AlthingError `train.member` if the node is a federation member and is not running, because only its
 *   operator should start it
 */
export async function withNode<T>(
	session: Session,
	options: { readonly passphraseFile?: string | undefined },
	use: (client: RpcClient) => Promise<T>,
): Promise<T> {
	const running = await runningNode(session);
	if (running !== undefined) return use(running);
	const { dataDirectory: directory, out } = session;
	// Only its operator starts the service, so the first call reports that it is stopped.
	if (isStartedBySystemd(directory, options.passphraseFile)) return use(await session.client());

	const passphrase = existsSync(join(directory, CONFIG_FILE))
		? (await readNodePassphrase(directory, options.passphraseFile)).passphrase
		: await createNode(session, options.passphraseFile);
	const { startDaemon } = await import("../../daemon/daemon.ts");
	const owner = becomeOwnerOf(directory);
	if (owner !== undefined) out.note(`This command continues as user ${owner}, who owns ${directory}.`);
	const { stopped, status } = await startDaemon({ dataDirectory: directory, passphrase, forCommand: true });
	const client = await session.client();
	try {
		if (status.federation === null) return await use(client);
		throw new AlthingError(
			"train.member",
			`The node in ${directory} is a member of ${status.federation.name}. Start it with \`althing start\`, then try again.`,
		);
	} finally {
		await client.call("node.stop", {});
		await stopped;
	}
}

/** Returns the new node's passphrase. */
async function createNode(
	{ dataDirectory: directory, out }: Session,
	file: string | undefined,
): Promise<string> {
	out.note(
		`Creating a node in ${directory} to store this machine's privacy budgets and models in encrypted form.`,
	);
	const { passphrase, isGenerated } = await chooseNewPassphrase(directory, file);
	if (isGenerated) out.alwaysNote(describeStoredPassphrase(await storePassphrase(directory, passphrase)));
	const { initialize, PLACEHOLDER_ORGANIZATION } = await import("../operations/initialize.ts");
	await initialize({ directory, organization: PLACEHOLDER_ORGANIZATION, passphrase });
	return passphrase;
}
