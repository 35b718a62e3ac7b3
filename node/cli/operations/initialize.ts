/** `althing init`: creates a data directory with encrypted keys and an initial configuration. */
import { existsSync } from "node:fs";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { PASSPHRASE_COST, type PassphraseCost } from "#crypto/primitives/passphraseEncryption.ts";
import { CONFIG_FILE, checkSocketPath, SOCKET_NAME } from "../../api/paths.ts";
import { INITIAL_POLICY } from "../../config/initialPolicy.ts";
import { createKeystore, KEYSTORE_FILE } from "../../keystore/keystore.ts";
import { readPassphrase } from "../../keystore/passphrase.ts";
import { hasRunBefore, prepareDataDirectory } from "../../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { explainDiskFailure } from "../../lifecycle/diskFailure.ts";
import { freePort } from "../../network/freePort.ts";
import { isBesideService, isSecondNode } from "./usualPorts.ts";

/** The name of a node that `althing train` creates outside any federation. `althing setup` replaces it. */
export const PLACEHOLDER_ORGANIZATION = "This organization";

interface ConfigurationOptions {
	organization?: string | undefined;
	/** The addresses of relays. */
	relay?: readonly string[];
	/** False for a node that only dials out. */
	listen?: boolean;
	/** For several nodes on one machine. */
	loopback?: boolean | undefined;
	/** Further keys of the `network` section. */
	network?: object;
	usesFreeHealthPort?: boolean;
	/** Applies only if no other option sets a listening address. */
	usesFreePeerPort?: boolean;
}

export interface Initialized {
	readonly dataDirectory: string;
	readonly configFile: string;
	readonly organization: string;
	readonly peer: string;
}

/**
 * Creates the configuration and keystore, and never overwrites either.
 * @throws AlthingError `config.exists`, `keystore.exists`, `usage.missing_organization` without a name or
 *   terminal, or `rpc.socket_path_too_long`
 */
export async function initialize(
	options: ConfigurationOptions & {
		directory: string;
		passphraseFile?: string;
		/** Prompted for if absent. */
		passphrase?: string;
		/** The key derivation cost. Only the testnet sets it. */
		cost?: PassphraseCost;
	},
): Promise<Initialized> {
	checkSocketPath(join(resolve(options.directory), SOCKET_NAME), { isNewNode: true });
	const { organization, text } = await composeConfiguration({
		usesFreeHealthPort: isSecondNode(options.directory),
		usesFreePeerPort: isBesideService(options.directory),
		...options,
	});
	const passphrase =
		options.passphrase ?? (await readPassphrase({ file: options.passphraseFile, confirm: true }));
	const { directory, cost = PASSPHRASE_COST } = options;
	const peer = await asOwnerOf(directory, (own) => createFiles(own, text, { passphrase, cost }));
	const dataDirectory = resolve(directory);
	return { dataDirectory, configFile: join(dataDirectory, CONFIG_FILE), organization, peer };
}

/** Returns the text of a new node.yaml. @throws AlthingError `usage.*` */
export async function composeConfiguration(
	options: ConfigurationOptions,
): Promise<{ organization: string; text: string }> {
	const { loopback, usesFreeHealthPort, usesFreePeerPort } = options;
	const network = {
		...options.network,
		...(await networkSection(options)),
		// The port is fixed, because members that all restart know only one another's last addresses.
		...(loopback && { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] }),
	};
	if (usesFreePeerPort && !("listen" in network))
		Object.assign(network, { listen: [`/ip4/0.0.0.0/tcp/${await freePort()}`] });
	const sections = {
		...(Object.keys(network).length > 0 && { network }),
		...((loopback || usesFreeHealthPort) && { health: { port: 0 } }),
	};
	const organization = checkOrganizationName(options.organization ?? (await askOrganization()));
	return { organization, text: await configurationText(organization, sections) };
}

async function createFiles(
	directory: string,
	configuration: string,
	keys: { readonly passphrase: string; readonly cost: PassphraseCost },
): Promise<Initialized["peer"]> {
	const dataDirectory = await prepareDataDirectory(directory);
	const configFile = join(dataDirectory, CONFIG_FILE);
	await writeConfiguration(configFile, configuration);
	try {
		const { peer } = await createKeystore({ directory: dataDirectory, ...keys });
		return peer;
	} catch (error) {
		// Remove the configuration just written, which would otherwise block the next attempt.
		await unlink(configFile);
		throw error;
	}
}

/**
 * `althing start --init`: creates whatever a first start needs. If a node has run here and lost its keys, it
 * creates none, and the start fails with instructions. Throws like {@link initialize}.
 * @param options.config a configuration file outside the data directory
 */
export async function initializeIfNew(options: {
	directory: string;
	passphrase: string;
	config?: string;
	organization?: string | undefined;
	loopback?: boolean | undefined;
}): Promise<void> {
	const { directory, passphrase, config } = options;
	if (existsSync(join(directory, KEYSTORE_FILE)) || (await hasRunBefore(directory))) return;
	if (config === undefined && !existsSync(join(directory, CONFIG_FILE))) await initialize(options);
	else
		await asOwnerOf(directory, async (own) =>
			createKeystore({ directory: await prepareDataDirectory(own), passphrase }),
		);
}

/** Returns the `network` section, or undefined if the defaults apply. */
async function networkSection({
	relay = [],
	listen = true,
}: {
	relay?: readonly string[];
	listen?: boolean;
}): Promise<object | undefined> {
	if (relay.length === 0) return listen ? undefined : { listen: [] };
	const { isRelayAddress, RELAY_ADDRESS_RULE } = await import("../../network/libp2p/relays/relayAddress.ts");
	const invalid = relay.find((address) => !isRelayAddress(address));
	if (invalid !== undefined)
		throw new AlthingError("usage.invalid", `--relay ${invalid} ${RELAY_ADDRESS_RULE}.`);
	return { ...(listen ? {} : { listen: [] }), relay: { use: relay } };
}

async function configurationText(organization: string, sections: object): Promise<string> {
	const { stringify } = await import("yaml");
	return [
		"# Configuration of an Althing node. Every key and its default: configs/node.schema.json",
		stringify({ organization: { name: organization }, ...sections }, { lineWidth: 0 }).trimEnd(),
		INITIAL_POLICY,
	].join("\n");
}

async function writeConfiguration(path: string, text: string): Promise<void> {
	let file: FileHandle;
	try {
		file = await open(path, "wx", 0o600);
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== "EEXIST") throw explainDiskFailure(cause, dirname(path));
		throw new AlthingError(
			"config.exists",
			`${path} already exists. Edit it, or choose another --data-dir.`,
			{ file: path },
			{ cause },
		);
	}
	try {
		await file.writeFile(text);
		await file.sync();
	} catch (cause) {
		// A partial configuration would block the next attempt.
		await unlink(path);
		throw explainDiskFailure(cause, dirname(path));
	} finally {
		await file.close();
	}
}

/** Returns the trimmed name. @throws AlthingError `usage.organization` */
export function checkOrganizationName(name: string): string {
	const trimmed = name.trim();
	if (trimmed.length >= 1 && trimmed.length <= 100 && !/\p{Cc}/u.test(trimmed)) return trimmed;
	throw new AlthingError(
		"usage.organization",
		"The organization's name must be 1 to 100 printable characters.",
		{},
	);
}

async function askOrganization(): Promise<string> {
	if (!process.stdin.isTTY) {
		throw new AlthingError(
			"usage.missing_organization",
			"Pass --organization NAME, or run the command in a terminal.",
			{},
		);
	}
	const { isCancel, text } = await import("@clack/prompts");
	const answer = await text({ message: "This organization's name, as shown to the federation" });
	if (isCancel(answer)) throw new AlthingError("usage.cancelled", "Canceled. Nothing was written.", {});
	return answer;
}
