/** The certificate with which a node or relay accepts secure WebSockets. */
import { constants, createPrivateKey, type KeyObject, type X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { resolve } from "node:path";
import { createSecureContext, type SecureContext } from "node:tls";
import { AlthingError } from "../../crypto/error.ts";
import { isEndingSoon, NOTICE_DAYS } from "../api/endingSoon.ts";
import { readChain } from "./certificates.ts";
import { readSecret } from "./secrets.ts";

const RECHECK_MS = 10_000;
/** An address of this node, as opposed to one through a relay. */
const SECURE_WEB_SOCKET = /\/(?:wss|tls\/(?:sni\/[^/]+\/)?ws)(?:\/|$)(?!.*p2p-circuit)/;

export interface CertificateFiles {
	readonly certificate: string;
	readonly key: string;
}

/** The keys of the `network` section that concern the certificate. */
export interface CertificateSettings {
	readonly listen?: readonly string[];
	readonly announce?: readonly string[];
	readonly webSocket: { readonly listen: readonly string[]; readonly tls?: CertificateFiles | undefined };
}

interface Log {
	info(facts: object, message: string): void;
	warn(facts: object, message: string): void;
}

interface Loaded {
	readonly leaf: X509Certificate;
	/** PEM, including the intermediate certificates. */
	readonly chain: string;
	readonly context: SecureContext;
	readonly isAdvertised: boolean;
}

/** The hosts of the node's secure WebSocket addresses. */
interface Hosts {
	/** Those that the certificate must cover. */
	readonly required: readonly string[];
	/** Those that peers learn. */
	readonly advertised: readonly string[];
}

export class ServerCertificate {
	readonly #load: () => Promise<Loaded>;
	readonly #log: Log | undefined;
	#loaded: Loaded;
	#checkedMs = performance.now();
	#checking: Promise<void> = Promise.resolve();
	#problem: string | undefined;

	constructor(loaded: Loaded, load: () => Promise<Loaded>, log?: Log) {
		this.#loaded = loaded;
		this.#load = load;
		this.#log = log;
	}

	/** The certificate that is being served. */
	get leaf(): X509Certificate {
		return this.#loaded.leaf;
	}

	/** Whether peers learn of an address that the certificate covers. */
	get isAdvertised(): boolean {
		return this.#loaded.isAdvertised;
	}

	/** Whether it is within 21 days of its expiry, or the last quarter of a shorter life. ACME clients renew before then. */
	get isEndingSoon(): boolean {
		const { validFromDate, validToDate } = this.leaf;
		const life = { startMs: validFromDate.getTime(), endMs: validToDate.getTime() };
		return isEndingSoon(life, NOTICE_DAYS.certificate, Date.now());
	}

	/** Returns the context for a new connection. The files are read again at most every 10 s. */
	async context(): Promise<SecureContext> {
		await (performance.now() - this.#checkedMs >= RECHECK_MS ? this.recheck() : this.#checking);
		return this.#loaded.context;
	}

	/**
	 * Reads the files again. If they are unusable, as in the middle of a renewal, the previous certificate stays.
	 * @returns why they are unusable, if they are
	 */
	async recheck(): Promise<string | undefined> {
		this.#checkedMs = performance.now();
		this.#checking = this.#checking.then(() => this.#reload());
		await this.#checking;
		return this.#problem;
	}

	async #reload(): Promise<void> {
		try {
			const loaded = await this.#load();
			if (loaded.chain !== this.#loaded.chain)
				this.#log?.info(
					{ expiresAt: loaded.leaf.validToDate.toISOString() },
					"serving a renewed certificate",
				);
			this.#loaded = loaded;
			this.#problem = undefined;
		} catch (error) {
			const { message } = error as Error;
			if (message !== this.#problem) this.#log?.warn({ err: error }, "the certificate files are unusable");
			this.#problem = message;
		}
	}
}

/**
 * Reads and checks the certificate, or returns undefined if no listen address needs one.
 * @param directory the directory against which relative paths are resolved
 * @throws AlthingError `network.bad_certificate`, `egress.bad_file`
 */
export async function openServerCertificate(
	directory: string,
	{ listen = [], announce = [], webSocket }: CertificateSettings,
	log?: Log,
): Promise<ServerCertificate | undefined> {
	const listening = [...listen, ...webSocket.listen];
	const secure = listening.find((address) => SECURE_WEB_SOCKET.test(address));
	const files = webSocket.tls;
	if (secure === undefined && files === undefined) return undefined;
	if (secure === undefined)
		throw badCertificate(
			"network.webSocket.tls is set, but no listen address uses it. Add one such as /ip4/0.0.0.0/tcp/443/wss to network.webSocket.listen",
		);
	if (files === undefined) throw noCertificate(secure);
	// Next to a plain listener, an announced /wss address may belong to a load balancer with its own certificate.
	const hasPlain = listening.some(
		(address) => /\/ws(?:\/|$)/.test(address) && !SECURE_WEB_SOCKET.test(address),
	);
	const hosts = {
		required: hasPlain ? [] : secureHosts(announce),
		advertised: secureHosts(announce.length > 0 ? announce : listening),
	};
	const load = () => loadFiles(directory, files, hosts);
	return new ServerCertificate(await load(), load, log);
}

export function noCertificate(address: string): AlthingError {
	return badCertificate(
		`Listening on ${address} needs a certificate. Set network.webSocket.tls.certificate and network.webSocket.tls.key`,
	);
}

function secureHosts(addresses: readonly string[]): string[] {
	return addresses
		.filter((address) => SECURE_WEB_SOCKET.test(address))
		.flatMap((address) => /\/sni\/([^/]+)/.exec(address)?.[1] ?? address.split("/")[2] ?? []);
}

async function loadFiles(directory: string, files: CertificateFiles, hosts: Hosts): Promise<Loaded> {
	const [path, keyPath] = [resolve(directory, files.certificate), resolve(directory, files.key)];
	const certificates = await readChain(directory, path);
	const key = await readSecret(directory, keyPath);
	const [leaf] = certificates;
	if (!leaf.checkPrivateKey(privateKeyOf(key, keyPath)))
		throw badCertificate(`The key in ${keyPath} does not belong to the first certificate in ${path}`);
	requireCurrent(leaf, path);
	const uncovered = hosts.required.find((host) => !covers(leaf, host));
	if (uncovered !== undefined)
		throw badCertificate(
			`The certificate in ${path} is not valid for ${uncovered}, which is announced. Announce a name that it lists, or replace it`,
		);
	const chain = certificates.join("");
	const isAdvertised = hosts.advertised.some((host) => covers(leaf, host));
	// Node.js enforces its limit on renegotiations only in a tls.Server, and each one costs a signature.
	const secureOptions = constants.SSL_OP_NO_RENEGOTIATION;
	try {
		const context = createSecureContext({ cert: chain, key, minVersion: "TLSv1.2", secureOptions });
		return { leaf, chain, context, isAdvertised };
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		throw badCertificate(`TLS cannot use the certificate in ${path} (${code}). Replace it`);
	}
}

/** A wildcard listen address stands for the machine's own addresses, so any IP address in the certificate counts. */
function covers(leaf: X509Certificate, host: string): boolean {
	if (host === "0.0.0.0" || host === "::") return leaf.subjectAltName?.includes("IP Address:") === true;
	return (isIP(host) === 0 ? leaf.checkHost(host) : leaf.checkIP(host)) !== undefined;
}

function requireCurrent({ validFromDate, validToDate }: X509Certificate, path: string): void {
	if (validToDate.getTime() < Date.now())
		throw badCertificate(`The certificate in ${path} expired at ${validToDate.toISOString()}. Renew it`);
	if (validFromDate.getTime() > Date.now())
		throw badCertificate(
			`The certificate in ${path} is not valid before ${validFromDate.toISOString()}. Check this machine's clock`,
		);
}

function privateKeyOf(pem: string, path: string): KeyObject {
	try {
		// An empty passphrase keeps OpenSSL from prompting for one.
		return createPrivateKey({ key: pem, passphrase: "" });
	} catch {
		throw badCertificate(`The file ${path} must contain a PEM private key without a passphrase`);
	}
}

function badCertificate(message: string): AlthingError {
	return new AlthingError("network.bad_certificate", `${message}.`);
}
