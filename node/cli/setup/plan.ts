/** Collects and checks every answer of `althing setup`. Nothing here changes the machine. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { declarationSchema, organizationName } from "#protocols/federation/charter/declaration.ts";
import { parseTicket, requireUsable } from "#protocols/federation/charter/ticket.ts";
import { quotePath } from "#src/shell.ts";
import type { JsonObject } from "../../api/common.ts";
import { misuse } from "../../api/misuse.ts";
import { CONFIG_FILE, checkSocketPath, SOCKET_NAME } from "../../api/paths.ts";
import { parseConfig } from "../../config/loadConfig.ts";
import type { NodeConfig } from "../../config/schema.ts";
import { KEYSTORE_FILE } from "../../keystore/keystore.ts";
import {
	hasRunBefore,
	refuseUnfinishedAbandonment,
	refuseUnfinishedRestore,
} from "../../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { loadOwnersConfig } from "../../lifecycle/ownersConfig.ts";
import { requireListenable } from "../../network/libp2p/discovery/addresses.ts";
import { openServerCertificate } from "../../outbound/serverCertificate.ts";
import { readInput, readObjectFile } from "../common/inputFile.ts";
import { isInteractive } from "../common/prompt.ts";
import { controlsService } from "../common/service.ts";
import { runningNode, type Session } from "../common/session.ts";
import { type Invitation, readInvitation } from "../federation/invitation.ts";
import { reviewInvitation } from "../federation/joining.ts";
import {
	checkOrganizationName,
	composeConfiguration,
	PLACEHOLDER_ORGANIZATION,
} from "../operations/initialize.ts";
import { readUnitState } from "../operations/systemd.ts";
import { isBesideService, isSecondNode } from "../operations/usualPorts.ts";
import type { NetworkFlags, SetupFlags } from "./flags.ts";
import { findMembership, requireSameFederation } from "./membership.ts";
import {
	ADDRESS_FLAGS,
	buildNetworkSection,
	chooseOwnPort,
	findPeerPort,
	listListenAddresses,
	requireSameSettings,
} from "./network.ts";
import { type PassphrasePlan, planPassphrase } from "./passphrase.ts";
import { askInvitation, askNetwork, askOrganization, askProxy } from "./questions.ts";
import { checkProxyExceptions, checkProxyUrl, requireServiceOwner } from "./serviceFiles.ts";

export interface Plan {
	readonly isService: boolean;
	readonly isRunning: boolean;
	readonly hasKeys: boolean;
	readonly config: NodeConfig;
	/** The text of node.yaml, if it is to be written. */
	readonly configText: string | undefined;
	readonly passphrase: PassphrasePlan | undefined;
	/** The variables to set for the service. */
	readonly environment: Readonly<Record<string, string>>;
	readonly certificateFiles: { readonly certificate: string; readonly key: string } | undefined;
	readonly invitation: Invitation | undefined;
	/** Whether the operator has been asked for an invitation, and has consented to its rules. */
	readonly isInvitationSettled: boolean;
	readonly declaration: JsonObject;
}

const MAX_WAIT_SECONDS = 50;

/** @throws AlthingError `usage.*`, and the errors of the configuration, the ticket, the passphrase and the certificate */
export async function planSetup(session: Session, flags: SetupFlags): Promise<Plan> {
	const { dataDirectory, out } = session;
	const isService = controlsService(dataDirectory);
	if (flags.wait < 1 || flags.wait > MAX_WAIT_SECONDS)
		throw misuse(`--wait must be from 1 to ${MAX_WAIT_SECONDS} seconds.`);
	const environment = await readProxyFlags(flags, isService);
	const declaration = flags.declaration === undefined ? {} : await readDeclaration(flags.declaration);
	let invitation = flags.ticketFile === undefined ? undefined : await readInvitation(flags.ticketFile);

	const { isRunning, hasKeys, existing, peerPort } = await inspectNode(session, invitation);
	const isAsking = isInteractive(out) && existing === undefined;
	if (isAsking) invitation ??= await askInvitation();
	const ticket = invitation && parseTicket(invitation.ticket);
	const named = flags.organization === undefined ? undefined : checkOrganizationName(flags.organization);
	// A member may repeat the command long after its ticket has expired.
	if (ticket !== undefined && existing === undefined)
		requireUsable(ticket, named ?? ticket.organization, Date.now());
	const organization = named ?? ticket?.organization ?? (isAsking ? await askOrganization() : undefined);
	if (invitation !== undefined && existing === undefined) await reviewInvitation(session, invitation, flags);

	let ownPort: number | undefined;
	if (isBesideService(dataDirectory)) ownPort = existing ? peerPort : await chooseOwnPort(flags, peerPort);
	const network = isAsking ? await askNetwork(flags, ownPort) : flags;
	const { config, configText } = await planConfiguration(
		session,
		existing,
		{ ...network, organization },
		ownPort,
	);
	const certificateFiles = await checkCertificate(config, network);
	const proxy = isAsking && isService && !("HTTPS_PROXY" in environment) ? await askProxy() : undefined;
	return {
		isService,
		isRunning,
		hasKeys,
		config,
		configText,
		passphrase: await planPassphrase(session, flags, { isService, isRunning, hasKeys }),
		environment: proxy === undefined ? environment : { ...environment, HTTPS_PROXY: proxy },
		certificateFiles,
		invitation,
		isInvitationSettled: existing === undefined,
		declaration,
	};
}

/** `existing` is undefined if the node has yet to be configured. */
async function inspectNode(session: Session, invitation: Invitation | undefined) {
	const { dataDirectory } = session;
	const isService = controlsService(dataDirectory);
	await refuseUnfinishedRestore(dataDirectory);
	await refuseUnfinishedAbandonment(dataDirectory);
	if (isService) await requireServiceOwner();

	const node = await runningNode(session);
	if (node !== undefined && isService && !(await readUnitState()).isActive)
		throw new AlthingError(
			"lifecycle.already_running",
			`The node in ${dataDirectory} is running outside systemd. Stop it with \`sudo althing stop --data-dir ${quotePath(dataDirectory)}\`, and run this command again.`,
		);
	if (node !== undefined && invitation !== undefined)
		requireSameFederation(await findMembership(node), invitation);

	const hasKeys = existsSync(join(dataDirectory, KEYSTORE_FILE)) || (await hasRunBefore(dataDirectory));
	const isNew = !hasKeys && !existsSync(join(dataDirectory, CONFIG_FILE));
	const config = isNew ? undefined : await loadOwnersConfig(dataDirectory);
	const peerPort = config && findPeerPort(config);
	const isOpen =
		isNew || (node === undefined && (await hasPlaceholderConfiguration(dataDirectory, peerPort)));
	return { isRunning: node !== undefined, hasKeys, existing: isOpen ? undefined : config, peerPort };
}

/**
 * Whether node.yaml is exactly what `althing train` writes, which holds no choice of the operator. Beside the service,
 * it has a port of its own, which the setup keeps.
 */
async function hasPlaceholderConfiguration(
	dataDirectory: string,
	peerPort: number | undefined,
): Promise<boolean> {
	const ownPort = { usesFreeHealthPort: true, network: { listen: [`/ip4/0.0.0.0/tcp/${peerPort}`] } };
	const variants = [{}, { usesFreeHealthPort: true }, ...(isBesideService(dataDirectory) ? [ownPort] : [])];
	const placeholders = await Promise.all(
		variants.map((variant) => composeConfiguration({ organization: PLACEHOLDER_ORGANIZATION, ...variant })),
	);
	const found = await asOwnerOf(dataDirectory, (own) =>
		readFile(join(own, CONFIG_FILE), "utf8").catch(() => ""),
	);
	return placeholders.some(({ text }) => text === found);
}

async function planConfiguration(
	{ dataDirectory, out }: Session,
	existing: NodeConfig | undefined,
	answers: NetworkFlags & { readonly organization: string | undefined },
	ownPort: number | undefined,
): Promise<Pick<Plan, "config" | "configText">> {
	const configFile = join(dataDirectory, CONFIG_FILE);
	const network = buildNetworkSection(answers, controlsService(dataDirectory), ownPort);
	if (existing !== undefined) {
		requireSameSettings(existing, answers, network, configFile);
		return { config: existing, configText: undefined };
	}

	const { organization, relay = [], loopback } = answers;
	if (organization === undefined)
		throw new AlthingError(
			"usage.missing_organization",
			"Pass --organization NAME or --ticket-file FILE, or run the command in a terminal.",
		);
	const [issue] = organizationName.safeParse(organization).error?.issues ?? [];
	if (issue !== undefined) throw misuse(`The organization's name ${issue.message}.`);
	checkSocketPath(join(dataDirectory, SOCKET_NAME), { isNewNode: true });
	const compose = async (usesFreeHealthPort: boolean) => {
		const { text } = await composeConfiguration({
			organization,
			relay,
			loopback,
			network,
			usesFreeHealthPort,
		});
		return { config: parseConfig(text, configFile), configText: text };
	};
	const usual = await compose(isSecondNode(dataDirectory));
	await requireListenable(listListenAddresses(usual.config), ADDRESS_FLAGS);

	const { host, port } = usual.config.health;
	const isHealthPortFree = await requireListenable([`/ip4/${host}/tcp/${port}`]).then(
		() => true,
		() => false,
	);
	if (isHealthPortFree) return usual;
	out.alwaysNote(
		`warning: Port ${port} is in use, so the health checks and metrics get a free port (health.port).`,
	);
	return compose(true);
}

async function checkCertificate(
	{ network }: NodeConfig,
	{ certificate, key }: NetworkFlags,
): Promise<Plan["certificateFiles"]> {
	if (certificate === undefined || key === undefined) return undefined;
	const tls = { certificate, key };
	await openServerCertificate(process.cwd(), { ...network, webSocket: { ...network.webSocket, tls } });
	return tls;
}

async function readDeclaration(file: string): Promise<JsonObject> {
	const declaration = await readObjectFile(file);
	const [issue] = declarationSchema.partial().safeParse(declaration).error?.issues ?? [];
	if (issue === undefined) return declaration as JsonObject;
	throw misuse(`${file} is not valid at ${issue.path.join(".") || "the top level"}: ${issue.message}.`);
}

async function readProxyFlags(
	{ proxy, proxyFile, proxyExceptions }: SetupFlags,
	isService: boolean,
): Promise<Plan["environment"]> {
	if (!isService && (proxy ?? proxyFile ?? proxyExceptions) !== undefined)
		throw misuse(
			"The proxy flags configure the system service. A node that you run yourself uses HTTPS_PROXY and NO_PROXY from the shell that starts it.",
		);
	if (proxy?.includes("@"))
		throw misuse(
			"Other users can read a command's arguments, so a proxy URL with a login must be given in a file. Pass --proxy-file FILE.",
		);
	const url = proxyFile === undefined ? proxy : (await readInput(proxyFile)).trim();
	return {
		...(url !== undefined && { HTTPS_PROXY: checkProxyUrl(url) }),
		...(proxyExceptions !== undefined && { NO_PROXY: checkProxyExceptions(proxyExceptions) }),
	};
}
