helmRunner: {enabled: true}
