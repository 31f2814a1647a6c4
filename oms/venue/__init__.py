"""The processes of a venue behind its gateways: the nodes, their log and the reporting database."""
