/** How this node proves to the token endpoint that it holds the client secret (RFC 6749, section 2.3.1). */
import * as client from "openid-client";

/**
 * The client's authentication for one sign-in. A provider lists the methods that it supports, but may hold each client
 * to the one it was registered with, which is Basic by default. Only an attempt shows which one that is.
 */
export class ClientAuthentication {
	readonly #post: client.ClientAuth;
	readonly #basic: client.ClientAuth;
	#current: client.ClientAuth;

	constructor(secret: string) {
		this.#post = client.ClientSecretPost(secret);
		this.#basic = client.ClientSecretBasic(secret);
		this.#current = this.#basic;
	}

	/** Authenticates a request with the current method. */
	readonly apply: client.ClientAuth = (...request) => this.#current(...request);

	/** Runs a token request, and repeats it with Basic if the provider refuses the secret in the body. */
	async tryEachMethod<Tokens>(
		server: client.ServerMetadata,
		request: () => Promise<Tokens>,
	): Promise<Tokens> {
		const offered = server.token_endpoint_auth_methods_supported ?? [];
		// The body comes first, because providers disagree on how to decode a Basic header.
		if (offered.includes("client_secret_post")) {
			this.#current = this.#post;
			try {
				return await request();
			} catch (error) {
				if (!offered.includes("client_secret_basic") || !refusesClient(error)) throw error;
			}
		}

		this.#current = this.#basic;
		return request();
	}
}

function refusesClient(error: unknown): boolean {
	if (error instanceof client.WWWAuthenticateChallengeError) return true;
	return (
		error instanceof client.ResponseBodyError &&
		["invalid_client", "unauthorized_client"].includes(error.error)
	);
}
