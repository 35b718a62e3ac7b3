/**
 * Strategies for dividing a budget. Kept apart from the schemas so that the CLI starts without loading them.
 */
export const allocationStrategies = [
	"uniform",
	"increasing",
	"decreasing",
	"geometric",
	"sensitivity_proportional",
	"optimal",
] as const;
