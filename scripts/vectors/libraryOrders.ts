/**
 * The orders of dp_accounting's RdpAccountant. RDP results are compared at these, since a finer grid would be
 * tighter.
 */
export const LIBRARY_ORDERS: readonly number[] = [
	...Array.from({ length: 99 }, (_, i) => (11 + i) / 10),
	...Array.from({ length: 53 }, (_, i) => 11 + i),
	...[128, 256, 512, 1024],
];
