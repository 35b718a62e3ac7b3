/** Downloads a model's files from Hugging Face or a mirror. Only the command line imports this; the daemon cannot download. */
import { AlthingError } from "../../crypto/error.ts";
import { type Connector, unlessAborted } from "../outbound/connector.ts";
import { exchangeHttp, type HttpAnswer } from "../outbound/http.ts";
import { isLoopback } from "../outbound/loopback.ts";
import { type Environment, endpointOf } from "../outbound/proxy.ts";
import type { ModelFiles } from "./adding.ts";

const DEFAULT_ENDPOINT = "https://huggingface.co";
const MAX_FILE_MIB = 1024;
const MAX_REDIRECTS = 5;
const CONNECT_MS = 30_000;
/** A download fails after this long without a byte. */
const SILENCE_MS = 300_000;

/**
 * Reads the files of a repository. All come from the commit of the first answer.
 * @param environment may have HF_ENDPOINT and HF_TOKEN
 * @throws AlthingError `encoder.download_failed`, `egress.*`
 */
export function filesOnHub(name: string, connector: Connector, environment: Environment): ModelFiles {
	const endpoint = (environment.HF_ENDPOINT || DEFAULT_ENDPOINT).replace(/\/+$/, "");
	const failed = (why: string) =>
		new AlthingError("encoder.download_failed", `Cannot download ${name}: ${why}.`, { name });
	if (!URL.canParse(endpoint)) throw failed("HF_ENDPOINT is not a URL");
	const { origin } = new URL(endpoint);
	let revision = "main";

	async function get(url: URL): Promise<HttpAnswer> {
		const isTls = url.protocol === "https:";
		const target = { ...endpointOf(url), usesProxy: isTls, tls: isTls ? {} : undefined };
		if (!isTls && !(url.protocol === "http:" && isLoopback(target.host)))
			throw failed(`${url.host} must be reached over https://`);

		const socket = await connector.connect(target, AbortSignal.timeout(CONNECT_MS));
		const silence = new AbortController();
		socket.setTimeout(SILENCE_MS, () => silence.abort());
		// Large files are redirected to other hosts, which must not see the token.
		const token = url.origin === origin ? environment.HF_TOKEN : undefined;
		const sent = { method: "GET", headers: token ? { authorization: `Bearer ${token}` } : {} };
		try {
			return await unlessAborted(exchangeHttp(socket, url, sent, MAX_FILE_MIB), silence.signal);
		} catch (error) {
			throw error instanceof AlthingError ? error : failed(`${url.host} broke off. Try again`);
		} finally {
			socket.destroy();
		}
	}

	return async (path) => {
		let url = new URL(`${endpoint}/${name}/resolve/${revision}/${path}`);
		for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
			const { status, headers, body } = await get(url);
			const commit = String(headers["x-repo-commit"]);
			if (revision === "main" && /^[0-9a-f]{40}$/.test(commit)) revision = commit;

			if (status === 200) return body;
			if (status === 404) return undefined;
			if (headers.location === undefined || !URL.canParse(headers.location, url.href))
				throw failed(
					`${url.host} answered with status ${status}. Check the name. A private model needs HF_TOKEN`,
				);
			url = new URL(headers.location, url);
		}
		throw failed("it is redirected too often");
	};
}
