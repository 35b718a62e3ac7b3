/** The `outbound` section of node.yaml, and the certificate for secure WebSockets. */
import { z } from "zod";
import { filePath } from "./destination.ts";

export const outboundConfig = z
	.strictObject({
		certificateAuthorities: z
			.array(filePath)
			.max(32)
			.optional()
			.describe(
				"PEM files with private certificate authorities, such as that of a proxy that inspects TLS. They are trusted in addition to the system's and those of Node.js, and are read at startup.",
			),
	})
	.describe(
		"Connections that this node opens to peers, alert receivers and MLflow. The environment variables HTTPS_PROXY and NO_PROXY set the proxy. See docs/how-to/firewalls.md.",
	);

export const webSocketTls = z
	.strictObject({
		certificate: filePath.describe(
			"PEM file with the certificate, followed by its intermediate certificates.",
		),
		key: filePath.describe("PEM file with the private key, without a passphrase."),
	})
	.describe(
		"The certificate for listen addresses that end in /wss or /tls/ws. Renewed files are picked up without a restart.",
	);
