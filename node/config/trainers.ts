/** The `trainers` section of node.yaml. */
import { z } from "zod";

export const tlsFiles = z.strictObject({
	certificate: z.string().min(1).describe("PEM file with the certificate chain."),
	key: z.string().min(1).describe("PEM file with the private key."),
});

const tls = tlsFiles.describe(
	"A TLS certificate from your own certificate authority. By default, the node generates a certificate, which is pinned in each trainer's credentials.",
);

export const trainersConfig = z.strictObject({
	listen: z
		.strictObject({
			host: z.string().min(1).describe("The address to listen on. Choose one in your internal network."),
			port: z.int().min(0).max(65_535).default(7422).describe("The port to listen on. 0 picks a free port."),
			tls: tls.optional(),
		})
		.describe("The HTTPS listener for trainers that have credentials from `althing trainer grant`."),
});
export type TrainersConfig = z.infer<typeof trainersConfig>;
