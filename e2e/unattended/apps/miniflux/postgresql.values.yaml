auth: {database: miniflux, username: miniflux}
