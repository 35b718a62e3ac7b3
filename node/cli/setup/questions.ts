/** The prompts of `althing setup`. Each is repeated until its answer is valid. */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { AlthingError } from "#crypto/error.ts";
import { parseTicket, requireUsable } from "#protocols/federation/charter/ticket.ts";
import { misuse } from "../../api/misuse.ts";
import { requireListenable } from "../../network/libp2p/discovery/addresses.ts";
import { askingOnTerminal } from "../common/prompt.ts";
import { printable } from "../common/text.ts";
import { type Invitation, readInvitation } from "../federation/invitation.ts";
import { checkOrganizationName } from "../operations/initialize.ts";
import type { NetworkFlags } from "./flags.ts";
import {
	ADDRESS_FLAGS,
	buildNetworkSection,
	DEFAULT_PORT,
	HTTPS_PORT,
	parseListenAddress,
	parsePublicAddress,
} from "./network.ts";
import { checkProxyUrl } from "./serviceFiles.ts";

/** @param read throws an {@link AlthingError} that says what is wrong with an answer */
function askUntilValid<Value>(
	question: string,
	read: (answer: string) => Value | Promise<Value>,
): Promise<Value> {
	return askingOnTerminal(async (ask) => {
		for (;;) {
			const answer = (await ask(`${question}: `)).trim();
			try {
				return await read(answer);
			} catch (error) {
				if (!(error instanceof AlthingError)) throw error;
				process.stderr.write(`  ${printable(error.message)}\n`);
			}
		}
	}, "cancel");
}

/** No shell expands an answer. */
function expandHome(path: string): string {
	return path.replace(/^~(?=\/)/, homedir);
}

export function askInvitation(): Promise<Invitation | undefined> {
	return askUntilValid("Invitation file or ticket (Enter if you have none)", async (answer) => {
		if (answer === "") return undefined;
		const invitation = answer.startsWith("althing1:")
			? { ticket: answer }
			: await readInvitation(answer === "-" ? "./-" : expandHome(answer));
		const ticket = parseTicket(invitation.ticket);
		requireUsable(ticket, ticket.organization, Date.now());
		return invitation;
	});
}

export function askOrganization(): Promise<string> {
	return askUntilValid("This organization's name, as shown to the federation", checkOrganizationName);
}

/**
 * Asks for the addresses that the flags leave open.
 * @param ownPort takes the place of the default port, which belongs to the system service
 */
export async function askNetwork(flags: NetworkFlags, ownPort: number | undefined): Promise<NetworkFlags> {
	if (flags.loopback) return flags;
	const usualPort = flags.certificate === undefined ? DEFAULT_PORT : HTTPS_PORT;
	const listen = flags.listen ?? (await askListenAddress(ownPort ?? usualPort));
	if (listen === false) return { ...flags, listen };

	const { port } = parseListenAddress(listen, usualPort);
	const publicAddress =
		flags.publicAddress ??
		(await askUntilValid(
			"Public host name or IP address, if this machine is behind NAT (Enter for none)",
			(answer) => (answer === "" ? undefined : parsePublicAddress(answer, port) && answer),
		));
	const answered = { ...flags, listen, publicAddress };
	if (port !== HTTPS_PORT || flags.certificate !== undefined) return answered;

	const certificate = await askUntilValid(
		"Certificate file, for secure WebSockets (Enter for plain TCP)",
		(path) => (path === "" ? undefined : requireFile(path)),
	);
	if (certificate === undefined) return answered;
	return { ...answered, certificate, key: await askUntilValid("Its private key file", requireFile) };
}

function askListenAddress(usualPort: number): Promise<string | false> {
	const question = `Port or IP:PORT to listen on, or "none" to only dial out [${usualPort}]`;
	return askUntilValid(question, async (answer) => {
		if (answer === "none") return false;
		const { host, port } = parseListenAddress(answer || String(usualPort), usualPort);
		const listen = `[${host}]:${port}`;
		await requireListenable(buildNetworkSection({ listen }, false).listen ?? [], ADDRESS_FLAGS);
		return listen;
	});
}

function requireFile(answer: string): string {
	const path = expandHome(answer);
	if (existsSync(path)) return path;
	throw misuse(`There is no file "${path}".`);
}

/** Returns the proxy's URL, or undefined for none. */
export function askProxy(): Promise<string | undefined> {
	return askUntilValid("Web proxy, as http://HOST:PORT or with USER:PASSWORD@ (Enter for none)", (answer) =>
		answer === "" ? undefined : checkProxyUrl(answer),
	);
}
