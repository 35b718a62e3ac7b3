/**
 * The schema of the Helm chart's values. It includes the schema of node.yaml, so a mistyped key fails before
 * a pod restarts.
 */
import { z } from "zod";
import { nodeConfigSchema } from "../../node/config/schema.ts";

export const CHART_SCHEMA = "configs/helm/althing/values.schema.json";

const text = z.string();
const texts = z.record(text, text);
/** Kubernetes structures, which its API server validates. */
const object = z.looseObject({});
const objects = z.array(object);

const valuesSchema = z.strictObject({
	global: object.optional(),
	image: z.strictObject({
		repository: text,
		tag: text,
		digest: text.regex(/^(sha256:[0-9a-f]{64})?$/),
		pullPolicy: z.enum(["Always", "IfNotPresent", "Never"]),
	}),
	imagePullSecrets: objects,
	passphrase: z.strictObject({ existingSecret: text, key: text.min(1) }),
	initialize: z.boolean(),
	config: z.strictObject({
		...nodeConfigSchema.shape,
		// Optional here, because the templates report a clearer error if it is missing.
		organization: nodeConfigSchema.shape.organization.optional(),
		// Probes connect to the pod's address on a fixed port.
		health: z.strictObject({ host: z.enum(["0.0.0.0", "::"]), port: z.int().min(1024).max(65_535) }),
	}),
	// Optional, because `helm upgrade --reuse-values` does not add new defaults.
	tls: z
		.strictObject({
			existingSecret: text,
			host: text.regex(/^[A-Za-z0-9.-]*$/),
			port: z.int().min(1).max(65_535),
		})
		.partial()
		.optional(),
	proxy: z
		.strictObject({ existingSecret: text, key: text.min(1), noProxy: z.array(text) })
		.partial()
		.optional(),
	certificateAuthorities: z
		.strictObject({ existingConfigMap: text, key: text.min(1) })
		.partial()
		.optional(),
	serviceAccount: z
		.strictObject({ create: z.boolean(), name: text.regex(/^([a-z0-9][a-z0-9.-]*)?$/), annotations: texts })
		.partial()
		.optional(),
	outboundOnly: z.boolean().optional(),
	secrets: z.array(text.regex(/^[a-z0-9][a-z0-9.-]*$/)),
	persistence: z.strictObject({
		size: text.regex(/^[0-9.]+[MGT]i?$/),
		storageClass: text,
		accessMode: z.enum(["ReadWriteOnce", "ReadWriteOncePod"]),
		existingClaim: text,
	}),
	extraVolumes: objects,
	extraVolumeMounts: objects,
	extraEnv: objects,
	service: z.strictObject({
		type: z.enum(["ClusterIP", "NodePort", "LoadBalancer"]),
		annotations: texts,
		loadBalancerSourceRanges: z.array(text),
	}),
	clusterDomain: text.min(1),
	podDisruptionBudget: z.strictObject({ enabled: z.boolean(), maxUnavailable: z.literal([0, 1]) }),
	serviceMonitor: z.strictObject({
		enabled: z.boolean(),
		interval: text.regex(/^[0-9]+[smh]$/),
		labels: texts,
	}),
	networkPolicy: z.strictObject({
		enabled: z.boolean(),
		peersFrom: objects,
		metricsFrom: objects,
		extraIngress: objects,
		egress: objects,
	}),
	resources: object,
	userNamespace: z.boolean().optional(),
	podSecurityContext: object,
	securityContext: object,
	podAnnotations: texts,
	podLabels: texts,
	nodeSelector: texts,
	affinity: object,
	tolerations: objects,
	priorityClassName: text,
});

/** Lookarounds and `\u` escapes, which Go's regular expressions lack. The node checks those keys when it starts. */
const NOT_IN_GO = /\(\?<?[=!]|\\u/;

/** Returns the text of values.schema.json, in a JSON Schema draft that Helm 3 supports. */
export function chartSchema(): string {
	const schema = z.toJSONSchema(valuesSchema, {
		io: "input",
		target: "draft-7",
		override: ({ jsonSchema }) => {
			if (NOT_IN_GO.test(jsonSchema.pattern ?? "")) delete jsonSchema.pattern;
		},
	});
	return `${JSON.stringify(schema, undefined, "\t")}\n`;
}
